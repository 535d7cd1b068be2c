/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.json.JsonArray;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The console in a browser, and somebody in front of it. */
final class ConsoleView implements AutoCloseable {
    private static final Path AXE = Path.of("../verticles/console/node_modules/axe-core/axe.min.js");
    private static final Path PICTURES = Path.of("../docs/console");
    private static final int WIDTH = 1180;
    private static final int HEIGHT = 760;
    private static final int NARROW = 390;

    private final BrowserPage page;

    private ConsoleView(BrowserPage page) {
        this.page = page;
    }

    /** Leaves the test out if there is no browser. */
    static ConsoleView open(Path temporary, URI server) throws Exception {
        Optional<Path> browser = OutsideProgram.findBrowser();
        assumeTrue(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        ConsoleView view = new ConsoleView(BrowserPage.open(browser.get(), temporary, server.resolve("/")));
        view.page.show(false, WIDTH, HEIGHT);
        view.await("document.querySelector('main') !== null");
        return view;
    }

    @Nullable
    Object evaluate(String script) throws InterruptedException {
        return page.evaluate(script);
    }

    void await(String condition) throws InterruptedException {
        page.await(condition);
    }

    /** Loads the page anew, and runs a script of the tests before its own ones. */
    void reloadWith(String script) throws Exception {
        try (InputStream text = Objects.requireNonNull(ConsoleView.class.getResourceAsStream(script), script)) {
            page.addFirst(new String(text.readAllBytes(), StandardCharsets.UTF_8));
        }
        reload();
    }

    /** Loads the page anew, as somebody who has not seen it. */
    void reload() throws InterruptedException {
        page.reload();
    }

    long memoryBytes() throws InterruptedException {
        return page.memoryBytes();
    }

    void go(String address) throws InterruptedException {
        evaluate("location.hash = " + quoted(address));
    }

    /** Waits until a text can be seen. */
    void sees(String text) throws InterruptedException {
        await("document.body?.innerText.includes(" + quoted(text) + ")");
    }

    /** Clicks on the first button, link or summary with this text, as soon as there is one, and is sure about it. */
    void click(String text) throws InterruptedException {
        String found = "[...document.querySelectorAll('button, a, summary')].find(one => one.innerText.trim() === "
                + quoted(text) + ")";
        await(found + " !== undefined");
        evaluate("window.confirm = () => true; " + found + ".click()");
    }

    void fill(String field, String value) throws InterruptedException {
        String found = "document.querySelector('[name=" + field + "]')";
        await(found + " !== null");
        evaluate("{ const field = " + found + "; field.value = " + quoted(value)
                + "; field.dispatchEvent(new Event('input', { bubbles: true })) }");
    }

    /** Chooses something in the first list that has another thing chosen now. */
    void choose(String present, String next) throws InterruptedException {
        String found = "[...document.querySelectorAll('select')].find(one => one.value === " + quoted(present) + ")";
        await(found + " !== undefined");
        evaluate("{ const list = " + found + "; list.value = " + quoted(next)
                + "; list.dispatchEvent(new Event('input', { bubbles: true }))"
                + "; list.dispatchEvent(new Event('change', { bubbles: true })) }");
    }

    void press(String key) throws InterruptedException {
        page.press(key);
    }

    /**
     * Looks at the view in light and dark, and as a telephone shows it: nothing is wider than the screen, and an automatic check finds
     * nothing that keeps people with a disability from using it, if that is installed. Makes the pictures of the documentation if that
     * is asked for.
     */
    void look(String name) throws Exception {
        for (boolean dark : new boolean[] {false, true}) {
            page.show(dark, NARROW, HEIGHT);
            check(name + " on a narrow screen");
            assertThat(evaluate("document.documentElement.scrollWidth <= document.documentElement.clientWidth"))
                    .as(name)
                    .isEqualTo(true);
            page.show(dark, WIDTH, HEIGHT);
            check(name);
            if (Boolean.getBoolean("headrace.pictures")) {
                Files.createDirectories(PICTURES);
                Files.write(PICTURES.resolve(name + (dark ? "-dark" : "") + ".webp"), page.picture());
            }
        }
        page.show(false, WIDTH, HEIGHT);
    }

    private void check(String name) throws Exception {
        // Colours are there when it has been drawn.
        evaluate("new Promise(drawn => requestAnimationFrame(() => requestAnimationFrame(drawn)))");
        if (Files.exists(AXE)) {
            evaluate(Files.readString(AXE) + "; 0");
            Object found = evaluate("axe.run().then(found => JSON.stringify(found.violations.map(one => [one.id, "
                    + "one.nodes.map(node => node.html.slice(0, 200))])))");
            assertThat(new JsonArray(String.valueOf(found))).as(name).isEmpty();
        }
    }

    private static String quoted(String text) {
        return new JsonArray().add(text).encode() + "[0]";
    }

    @Override
    public void close() {
        page.close();
    }
}
