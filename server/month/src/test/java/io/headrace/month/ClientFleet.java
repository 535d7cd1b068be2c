/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.month.CheckedReader.Recovery;
import io.headrace.server.cluster.LineProcess;
import io.headrace.testkit.process.ClientProgram;
import io.headrace.testkit.runner.HangLimit;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts the clients of every kind, and attaches them to streams. */
final class ClientFleet implements AutoCloseable {
    private static final Path CONNECTORS = Path.of("../../client-reactive/connectors");

    final ClientOptions options;
    final HeadraceClient client;
    final GatewayClient gateway;

    private final Path directory;
    private final Deployment deployment;
    private final MonthClock clock;
    private final Vertx application = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final List<EventBusMember> members = new ArrayList<>();
    private final List<LineProcess> processes = new ArrayList<>();
    private final LineProcess pravega;
    private final LineProcess javaScript;

    ClientFleet(Path directory, Deployment deployment, MonthClock clock) throws IOException {
        this.directory = directory;
        this.deployment = deployment;
        this.clock = clock;
        options = ClientOptions.of(deployment.controller())
                .withDeadline(HangLimit.HANG_LIMIT)
                .withCredentials(Credentials.accessToken(clock::token));
        client = HeadraceClient.connect(options);
        gateway = new GatewayClient(deployment.gateway(), clock);
        application.deployVerticle(new BridgeVerticle(client)).await();
        pravega = launch(Path.of("../compatibility"), "io.headrace.compatibility.PravegaMonthProgram");
        javaScript = new LineProcess(
                directory.resolve("javascript.log"),
                List.of(
                        "node",
                        "src/test/javascript/month.mjs",
                        deployment.gateway().toString(),
                        clock.tokenFile.toString(),
                        clock.leadFile.toString()));
        processes.add(javaScript);
    }

    /** Runs a {@link ClientProgram} on the test class path of a connector module. */
    private LineProcess launch(Path module, String program) throws IOException {
        Path target = module.resolve("target");
        String classPath = String.join(
                File.pathSeparator,
                target.resolve("test-classes").toString(),
                target.resolve("classes").toString(),
                Files.readString(target.resolve("classpath.txt")).strip());
        LineProcess process = new LineProcess(
                directory.resolve(module.getFileName() + ".log"),
                classPath,
                // The Pravega client sizes its thread pools by CPU count and starves with only two.
                "-XX:ActiveProcessorCount=8",
                program,
                deployment.controller().toString(),
                MonthDriver.SCOPE,
                clock.tokenFile.toString());
        processes.add(process);
        return process;
    }

    /** Adds the most common clients. */
    void addCommonClients(StreamWorkload workload) throws Exception {
        StreamName name = workload.stream.name;
        workload.writers.addAll(List.of(
                lastingWriter(name),
                shortLivedWriters(name, StreamWorkload.RUSH_EVENTS),
                workload.transactions,
                new ExternalClient(javaScript, name)));
        workload.addReader("reactive", new ReactiveReader(client, name), Recovery.SEEK);
        workload.addReader("SSE", new ServerSentEventReader(gateway, name), Recovery.SEEK);
        workload.addReader("JavaScript", new ExternalClient(javaScript, name), Recovery.SEEK);
    }

    void addPravegaAndHttpClients(StreamWorkload workload) throws Exception {
        StreamName name = workload.stream.name;
        workload.writers.addAll(
                List.of(new ExternalClient(pravega, name), NumberedProducer.http(gateway, name, "http")));
        workload.addReader("Pravega", new ExternalClient(pravega, name), Recovery.CONTINUE);
    }

    void addEventBusClients(StreamWorkload workload) throws Exception {
        StreamName name = workload.stream.name;
        EventBusMember member = new EventBusMember(options, name);
        members.add(member);
        workload.writers.add(NumberedProducer.eventBus(application.eventBus(), name, "bus"));
        workload.addReader("event bus", member, Recovery.REJOIN);
    }

    void addReactiveGroupAndProducer(StreamWorkload workload) throws Exception {
        workload.writers.add(NumberedProducer.reactive(client, workload.stream.name, "reactive"));
        workload.readers.add(groupReader("reactive", Retention.NONE, workload.stream));
    }

    WritingClient lastingWriter(StreamName stream) {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        return events -> writer.writeAll(Flowable.fromIterable(events), StreamModel::routingKey)
                .blockingAwait();
    }

    /**
     * Returns an application that starts for each batch and opens writers with new IDs. It has its own client, because the
     * server remembers a closed writer for as long as its connection is open.
     */
    WritingClient shortLivedWriters(StreamName stream, int eventsPerWriter) {
        return events -> {
            try (HeadraceClient own = HeadraceClient.create(application, options)) {
                Flowable.fromIterable(events)
                        .buffer(eventsPerWriter)
                        .concatMapCompletable(batch -> {
                            EventWriter<String> writer = own.writer(stream, Serializers.utf8());
                            return writer.writeAll(Flowable.fromIterable(batch), StreamModel::routingKey)
                                    .andThen(writer.close());
                        })
                        .blockingAwait();
            }
        };
    }

    /** Adds clients that are idle for the whole test. */
    void addDormantClients(StreamWorkload workload) throws Exception {
        StreamAuditor stream = workload.stream;
        workload.dormantReaders.addAll(List.of(
                new CheckedReader("dormant reactive", new ReactiveReader(client, stream.name), Recovery.SEEK, stream),
                new CheckedReader(
                        "dormant SSE", new ServerSentEventReader(gateway, stream.name), Recovery.SEEK, stream),
                groupReader("dormant", Retention.NONE, stream)));
        workload.addDormantWriter(lastingWriter(stream.name));
        workload.addDormantWriter(NumberedProducer.reactive(client, stream.name, "dormant"));
    }

    CheckedReader groupReader(String group, Retention retention, StreamAuditor stream) throws Exception {
        return new CheckedReader(
                group + " group",
                new ReactiveGroupMember(client.readerGroups(MonthDriver.SCOPE), group, retention),
                Recovery.REJOIN,
                stream);
    }

    void addConnectors(StreamWorkload workload) throws Exception {
        LineProcess flink = launch(CONNECTORS.resolve("flink"), "io.headrace.flink.FlinkMonthProgram");
        LineProcess spark = launch(CONNECTORS.resolve("spark"), "io.headrace.spark.SparkMonthProgram");

        StreamAuditor stream = workload.stream;
        workload.jobs.add(new CheckedReader("Flink", new ExternalClient(flink, stream.name), Recovery.SEEK, stream));
        workload.jobs.add(new CheckedReader("Spark", new ExternalClient(spark, stream.name), Recovery.SEEK, stream));
    }

    @Override
    public void close() {
        processes.forEach(LineProcess::close);
        members.forEach(EventBusMember::close);
        application.close().await();
        client.close();
    }
}
