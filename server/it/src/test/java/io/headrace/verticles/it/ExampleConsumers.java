/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.HeadraceClient;
import io.headrace.verticles.gateway.StaticFiles;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Deploys the consumers that the guides list, in each supported way. Every way has its own group and table. */
final class ExampleConsumers {
    private static final Path ROOT = Path.of("../..");
    private static final int HTTP_WORKERS_PER_MEMBER = 4;

    enum Kind {
        EVENT_LOOP,
        WORKER,
        VIRTUAL_THREAD,
        JAVASCRIPT,
        EVENT_BUS,
        HTTP;

        /** Returns the kinds that this JDK can run. */
        static List<Kind> available() {
            return Stream.of(values())
                    .filter(kind -> kind != VIRTUAL_THREAD || Runtime.version().feature() >= 21)
                    .toList();
        }

        String group() {
            return name().replace('_', '-');
        }
    }

    final Map<Kind, PriceTable> tables = new EnumMap<>(Kind.class);

    private final Vertx vertx = Vertx.vertx();
    private final List<ExternalProgram> programs = new ArrayList<>();
    private final List<HttpWorkers> workers = new ArrayList<>();
    private final List<RequestOptions> workerGateways;
    private final Path directory;
    private final ClientOptions options;
    private final ProcessBuilder node;
    private final URLClassLoader classes;

    ExampleConsumers(Path directory, ClientOptions cluster, List<String> gateways, String token) throws Exception {
        this.directory = Files.createDirectories(directory);
        this.options = cluster.withCredentials(Credentials.accessToken(() -> token));
        Kind.available().forEach(kind -> tables.put(kind, new PriceTable()));
        compile(listed("client-reactive/examples/reactive/PriceConsumer.java", "vertx.md", "public class"), directory);
        compile(listed("verticles/examples/PriceBusConsumer.java", "event-bus.md", "public class"), directory);
        this.classes = new URLClassLoader(new URL[] {directory.toUri().toURL()});
        this.node = installScript(gateways, token);
        this.workerGateways = gateways.stream()
                .map(gateway -> new RequestOptions()
                        .setAbsoluteURI(gateway + "/v1/scopes/shop/readergroups/" + Kind.HTTP.group())
                        .putHeader("Authorization", "Bearer " + token))
                .toList();
        vertx.deployVerticle(new BridgeVerticle(HeadraceClient.create(vertx, options)))
                .await();
    }

    /** Returns an example, after verifying that a guide lists it from the given text on. */
    static Path listed(String example, String guide, String start) throws IOException {
        String source = Files.readString(ROOT.resolve(example));
        assertThat(Files.readString(ROOT.resolve("docs/guides/" + guide)))
                .contains(source.substring(source.indexOf(start)));
        return ROOT.resolve(example);
    }

    static void compile(Path source, Path directory) {
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", directory.toString(), source.toString()))
                .isZero();
    }

    private ProcessBuilder installScript(List<String> gateways, String token) throws Exception {
        Path library = Files.createDirectories(directory.resolve("node_modules/@headrace/client"));
        Files.writeString(library.resolve("client.mjs"), StaticFiles.readText("client/client.js"));
        Files.writeString(
                library.resolve("package.json"),
                JsonObject.of("exports", "./client.mjs").encode());
        Path script = Files.copy(
                listed("client-reactive/examples/javascript/prices.mjs", "javascript.md", "import"),
                directory.resolve("prices.mjs"));

        List<String> command = ExternalProgram.nodeCommand(directory);
        command.addAll(List.of(
                script.toString(),
                "shop/" + Kind.JAVASCRIPT.group(),
                "http://127.0.0.1:" + serve(tables.get(Kind.JAVASCRIPT))));
        command.addAll(gateways);
        ProcessBuilder process = new ProcessBuilder(command);
        process.environment().put("ACCESS_TOKEN", token);
        process.environment()
                .put("NODE_EXTRA_CA_CERTS", options.trust().orElseThrow().toString());
        return process;
    }

    private int serve(PriceTable table) {
        return vertx.createHttpServer()
                .requestHandler(request -> request.body()
                        .compose(body -> onContext(table.upsert(request.path().substring(1), body.toString())))
                        .onComplete(done -> request.response()
                                .setStatusCode(done.succeeded() ? 204 : 503)
                                .end()))
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    private Future<Void> onContext(CompletableFuture<Void> result) {
        return Future.fromCompletionStage(result, vertx.getOrCreateContext());
    }

    /** Starts a member. Closing the result stops it as a deployment would. */
    AutoCloseable deploy(Kind kind) throws Exception {
        if (kind == Kind.JAVASCRIPT) {
            ExternalProgram program = ExternalProgram.start(directory, node);
            programs.add(program);
            return () -> assertThat(program.terminate()).as("%s", program).isZero();
        }
        if (kind == Kind.HTTP) {
            return startHttpWorkers();
        }
        BiFunction<String, String, Future<?>> upsert = (key, value) -> {
            CompletableFuture<Void> stored = tables.get(kind).upsert(key, value);
            return switch (kind) {
                case WORKER -> Future.succeededFuture(stored.join());
                case VIRTUAL_THREAD -> Future.succeededFuture(onContext(stored).await());
                default -> onContext(stored);
            };
        };
        Object verticle = kind == Kind.EVENT_BUS
                ? classes.loadClass("PriceBusConsumer").getConstructors()[0].newInstance(upsert)
                : classes.loadClass("PriceConsumer").getConstructors()[0].newInstance(options, upsert);
        DeploymentOptions deployment = new DeploymentOptions()
                .setThreadingModel(
                        kind == Kind.EVENT_BUS ? ThreadingModel.EVENT_LOOP : ThreadingModel.valueOf(kind.name()))
                .setConfig(JsonObject.of("group", kind.group()));
        String id = vertx.deployVerticle((Deployable) verticle, deployment).await();
        return () -> vertx.undeploy(id).await();
    }

    /** Returns the number of a group's WebSocket readers. The first gateway must be running. */
    int connectedWorkers(Kind kind) {
        HttpClient http = createHttpClient();
        return http.request(new RequestOptions(workerGateways.get(0))
                        .setURI("/v1/scopes/shop/readergroups/" + kind.group() + "/lag"))
                .compose(request -> request.send().compose(HttpClientResponse::body))
                .eventually(http::close)
                .await()
                .toJsonObject()
                .getJsonArray("workers")
                .size();
    }

    private HttpClient createHttpClient() {
        return vertx.createHttpClient(new HttpClientOptions()
                .setTrustOptions(new PemTrustOptions()
                        .addCertPath(options.trust().orElseThrow().toString())));
    }

    private HttpWorkers startHttpWorkers() {
        HttpClient http = createHttpClient();
        HttpWorkers started = new HttpWorkers(
                http,
                workerGateways,
                HTTP_WORKERS_PER_MEMBER,
                event -> tables.get(Kind.HTTP).upsert(event.getString("key"), event.getString("text")));
        workers.add(started);
        return started;
    }

    void close() throws IOException {
        workers.forEach(HttpWorkers::close);
        programs.forEach(ExternalProgram::close);
        vertx.close().await();
        classes.close();
    }
}
