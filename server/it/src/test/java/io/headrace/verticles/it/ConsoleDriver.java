/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Simulates a user of the console in a browser. */
final class ConsoleDriver implements AutoCloseable {
    private static final Path AXE = Path.of("../../verticles/console/node_modules/axe-core/axe.min.js");
    private static final Path SCREENSHOTS = Path.of("../../docs/console");
    private static final int WIDTH = 1180;
    private static final int HEIGHT = 760;
    private static final int NARROW_WIDTH = 390;

    private final BrowserPage page;

    private ConsoleDriver(BrowserPage page) {
        this.page = page;
    }

    /** Opens the console, or skips the test if no browser is installed. */
    static ConsoleDriver open(Path temporary, URI server) throws Exception {
        Optional<Path> browser = ExternalProgram.findBrowser();
        requireProgram(browser.isPresent(), "neither Chromium nor Chrome is on the PATH");
        ConsoleDriver view = new ConsoleDriver(BrowserPage.open(browser.get(), temporary, server.resolve("/")));
        view.page.emulateScreen(false, WIDTH, HEIGHT);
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

    /** Reloads the page with a test script injected before its own scripts. */
    void reloadWith(String script) throws Exception {
        try (InputStream text = Objects.requireNonNull(ConsoleDriver.class.getResourceAsStream(script), script)) {
            page.addInitScript(new String(text.readAllBytes(), StandardCharsets.UTF_8));
        }
        reload();
    }

    /** Reloads the page, bypassing the cache. */
    void reload() throws InterruptedException {
        page.reload();
    }

    long memoryBytes() throws InterruptedException {
        return page.memoryBytes();
    }

    void navigate(String address) throws InterruptedException {
        evaluate("location.hash = " + quoted(address));
    }

    /** Waits until the text is visible. */
    void awaitText(String text) throws InterruptedException {
        await("document.body?.innerText.includes(" + quoted(text) + ")");
    }

    /**
     * Waits for a button, link or summary with this text, clicks the first match, and accepts any confirmation dialog.
     */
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

    /** Selects {@code next} in the first drop-down whose value is {@code current}. */
    void select(String current, String next) throws InterruptedException {
        String found = "[...document.querySelectorAll('select')].find(one => one.value === " + quoted(current) + ")";
        await(found + " !== undefined");
        evaluate("{ const list = " + found + "; list.value = " + quoted(next)
                + "; list.dispatchEvent(new Event('input', { bubbles: true }))"
                + "; list.dispatchEvent(new Event('change', { bubbles: true })) }");
    }

    void press(String key) throws InterruptedException {
        page.press(key);
    }

    /**
     * Checks the view in light and dark mode, at phone and desktop widths, for horizontal overflow and, if axe-core is
     * installed, accessibility violations. Saves documentation screenshots if enabled.
     */
    void verifyView(String name) throws Exception {
        for (boolean dark : new boolean[] {false, true}) {
            page.emulateScreen(dark, NARROW_WIDTH, HEIGHT);
            checkAccessibility(name + " on a narrow screen");
            assertThat(evaluate("document.documentElement.scrollWidth <= document.documentElement.clientWidth"))
                    .as(name)
                    .isEqualTo(true);
            page.emulateScreen(dark, WIDTH, HEIGHT);
            checkAccessibility(name);
            if (Boolean.getBoolean("headrace.pictures")) {
                Files.createDirectories(SCREENSHOTS);
                Files.write(SCREENSHOTS.resolve(name + (dark ? "-dark" : "") + ".webp"), page.screenshot());
            }
        }
        page.emulateScreen(false, WIDTH, HEIGHT);
    }

    private void checkAccessibility(String name) throws Exception {
        // Colors are final only after the page has been painted.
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
