/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Drives a page in headless Chromium over the DevTools protocol. */
final class BrowserPage implements AutoCloseable {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final ExternalProgram browser;
    private final LinkedBlockingQueue<JsonObject> responses = new LinkedBlockingQueue<>();
    private final WebSocket socket;
    private int lastId;

    private BrowserPage(ExternalProgram browser, URI page) {
        this.browser = browser;
        this.socket = HTTP.newWebSocketBuilder()
                .buildAsync(page, new ResponseListener())
                .join();
    }

    /** Returns the command line that opens a page in a browser with a per-test data directory. */
    static List<String> command(Path browser, Path data, String page, String... extraArguments) {
        List<String> command = new ArrayList<>(List.of(
                browser.toString(),
                "--headless=new",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--disable-quic",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--no-first-run",
                "--user-data-dir=" + data));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox"); // required to run as root
        }
        command.addAll(Arrays.asList(extraArguments));
        command.add(page);
        return command;
    }

    static BrowserPage open(Path browser, Path temporary, URI page) throws Exception {
        Path data = temporary.resolve("browser");
        ExternalProgram program = ExternalProgram.start(
                temporary,
                command(
                        browser,
                        data,
                        page.toString(),
                        "--remote-debugging-port=0",
                        // The browser does not trust the server's generated CA.
                        "--ignore-certificate-errors"));
        try {
            BrowserPage opened =
                    new BrowserPage(program, debuggerUrl(program, data.resolve("DevToolsActivePort"), page));
            // The browser lists a page before it has loaded; until then, scripts run in a blank page.
            opened.await("location.href !== 'about:blank' && document.readyState === 'complete'");
            return opened;
        } catch (Exception | Error e) {
            program.close();
            throw e;
        }
    }

    /** Returns the page's debugger URL, using the DevTools port that the browser writes to a file. */
    private static URI debuggerUrl(ExternalProgram program, Path port, URI page) throws Exception {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (System.nanoTime() < deadline) {
            if (Files.exists(port) && !Files.readString(port).isEmpty()) {
                URI list = URI.create(
                        "http://127.0.0.1:" + Files.readAllLines(port).get(0) + "/json/list");
                String pages = HTTP.send(HttpRequest.newBuilder(list).build(), BodyHandlers.ofString())
                        .body();
                for (Object element : new JsonArray(pages)) {
                    JsonObject found = (JsonObject) element;
                    if (found.getString("url").startsWith(page.toString())) {
                        return URI.create(found.getString("webSocketDebuggerUrl"));
                    }
                }
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
        throw new IOException("browser did not open the page; output:\n" + program);
    }

    /** Evaluates a script in the page and returns its result, awaiting it if it is a promise. */
    @Nullable
    Object evaluate(String script) throws InterruptedException {
        JsonObject result = command(
                "Runtime.evaluate",
                new JsonObject()
                        .put("expression", script)
                        .put("awaitPromise", true)
                        .put("returnByValue", true));
        if (result.containsKey("exceptionDetails")) {
            throw new AssertionError(script + " failed: " + result);
        }
        return result.getJsonObject("result").getValue("value");
    }

    /** Emulates a screen with the given color scheme and size. */
    void emulateScreen(boolean dark, int width, int height) throws InterruptedException {
        command(
                "Emulation.setEmulatedMedia",
                new JsonObject()
                        .put(
                                "features",
                                new JsonArray()
                                        .add(new JsonObject()
                                                .put("name", "prefers-color-scheme")
                                                .put("value", dark ? "dark" : "light"))));
        command(
                "Emulation.setDeviceMetricsOverride",
                new JsonObject()
                        .put("width", width)
                        .put("height", height)
                        .put("deviceScaleFactor", 1)
                        .put("mobile", false));
    }

    /** Captures a screenshot in WebP format. */
    byte[] screenshot() throws InterruptedException {
        String data = command(
                        "Page.captureScreenshot",
                        new JsonObject().put("format", "webp").put("quality", 85))
                .getString("data");
        return Base64.getDecoder().decode(data);
    }

    /** Simulates a key press, such as {@code /} or {@code Enter}. */
    void press(String key) throws InterruptedException {
        JsonObject pressed = new JsonObject().put("type", "keyDown").put("key", key);
        command("Input.dispatchKeyEvent", key.length() == 1 ? pressed.put("text", key) : pressed);
        command("Input.dispatchKeyEvent", new JsonObject().put("type", "keyUp").put("key", key));
    }

    /** Registers a script to run before the page's own scripts on every subsequent load. */
    void addInitScript(String script) throws InterruptedException {
        command("Page.enable", new JsonObject());
        command("Page.addScriptToEvaluateOnNewDocument", new JsonObject().put("source", script));
    }

    /** Reloads the page, bypassing the cache. */
    void reload() throws InterruptedException {
        evaluate("document.documentElement.dataset.isOld = ''");
        command("Page.reload", new JsonObject().put("ignoreCache", true));
        await("document.readyState === 'complete' && !('isOld' in document.documentElement.dataset)");
    }

    /** Returns the page's live JavaScript heap size. */
    long memoryBytes() throws InterruptedException {
        // Objects freed by the first collection may have retained others.
        command("HeapProfiler.collectGarbage", new JsonObject());
        command("HeapProfiler.collectGarbage", new JsonObject());
        return command("Runtime.getHeapUsage", new JsonObject()).getLong("usedSize");
    }

    private JsonObject command(String method, JsonObject parameters) throws InterruptedException {
        JsonObject command =
                new JsonObject().put("id", ++lastId).put("method", method).put("params", parameters);
        socket.sendText(command.encode(), true).join();
        JsonObject response = responses.poll(HANG_SECONDS, TimeUnit.SECONDS);
        if (response == null || response.getInteger("id") != lastId || response.containsKey("error")) {
            throw new AssertionError("expected a response to " + command + ", got " + response);
        }
        return response.getJsonObject("result", new JsonObject());
    }

    /** Waits until a script evaluates to true. */
    void await(String script) throws InterruptedException {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (!Boolean.TRUE.equals(evaluate(script))) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError(
                        "timed out waiting for " + script + "; page text:\n" + evaluate("document.body.innerText"));
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    @Override
    public void close() {
        socket.abort();
        browser.close();
    }

    private final class ResponseListener implements WebSocket.Listener {
        private final StringBuilder text = new StringBuilder();

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence part, boolean isLast) {
            text.append(part);
            if (isLast) {
                JsonObject message = new JsonObject(text.toString());
                // Messages without an ID are page events.
                if (message.containsKey("id")) {
                    responses.add(message);
                }
                text.setLength(0);
            }
            from.request(1);
            return null;
        }
    }
}
