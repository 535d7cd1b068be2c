/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.client.Administration;
import io.headrace.client.ClientOptions;
import io.headrace.client.ConflictException;
import io.headrace.client.Credentials;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.KeyValueTable;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.WriterOptions;
import io.headrace.codecs.node.Endpoint;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.security.Operation;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.http.WebSocketConnectOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemTrustOptions;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Attempts the operations that several protocols offer, on each protocol and in each role, against a real server. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AuthorizationMatrixTest {
    private static final String ADMIN = "admin";
    private static final StreamName STREAM = StreamName.of("s/t");
    private static final StreamName MISSING = StreamName.of("s/missing");
    private static final TableName TABLE = new TableName("s", "k");
    private static final StreamConfiguration ONE_SEGMENT = StreamConfiguration.fixed(1);
    private static final ReaderGroupConfiguration GROUP = ReaderGroupConfiguration.of(STREAM);

    private record Role(String name, Level level, List<String> resources) {}

    private static final List<Role> ROLES = List.of(
            new Role("guest", Level.READ, List.of()),
            new Role("reader", Level.READ, List.of("/scope:s/stream:*", "/scope:s/key-value-table:*")),
            new Role(
                    "writer",
                    Level.READ_UPDATE,
                    List.of("/scope:auto/stream:*", "/scope:s/stream:*", "/scope:s/key-value-table:*")),
            new Role("appender", Level.APPEND, List.of("*")),
            new Role("member", Level.READ, List.of("/scope:s", "/scope:s/reader-group:*", "/scope:s/stream:t")),
            new Role("outsider", Level.READ, List.of("/scope:s", "/scope:s/reader-group:*")),
            new Role("creator", Level.READ_UPDATE, List.of("/scope:auto", "/scope:s")),
            new Role(ADMIN, Level.READ_UPDATE, List.of("*")));

    /** @param status makes the request as a user, and returns the equivalent HTTP status */
    private record Attempt(String protocol, Function<String, Future<Integer>> status) {}

    private final Vertx vertx = Vertx.vertx();
    private final Map<String, HeadraceClient> clients = new HashMap<>();
    private Server<ServerAddresses> server;
    private Endpoint address;
    private HttpClient http;
    private WebSocketClient sockets;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        Path accountsFile = directory.resolve("accounts");
        AccountEditor accounts = new AccountEditor(accountsFile, 1);
        for (Role role : ROLES) {
            accounts.add(role.name, role.name);
            for (String resource : role.resources) {
                accounts.grant(role.name, "prn::" + resource, role.level);
            }
        }
        accounts.add("limited", "limited");
        accounts.grant("limited", "prn::*", Level.READ_UPDATE);
        Files.writeString(directory.resolve("quotas"), "limited: streams=1\n");
        server = StandaloneServer.start(Settings.resolve(
                Map.of(
                        "data",
                        directory.resolve("data").toString(),
                        "accounts",
                        accountsFile.toString(),
                        "controller-port",
                        "0",
                        "store-port",
                        "0",
                        "http-port",
                        "0",
                        "security",
                        "on"),
                Map.of(),
                null));
        address = Endpoint.parse(server.addresses().http());
        PemTrustOptions trust = new PemTrustOptions().addCertPath(trustFile());
        http = vertx.createHttpClient(new HttpClientOptions().setSsl(true).setTrustOptions(trust));
        sockets = vertx.createWebSocketClient(
                new WebSocketClientOptions().setSsl(true).setTrustOptions(trust));
        Administration admin = client(ADMIN).administration();
        Single.concat(
                        admin.createScope("s"),
                        admin.createStream(STREAM, ONE_SEGMENT),
                        admin.createTable(TABLE, TableConfiguration.of(1, 1)))
                .ignoreElements()
                .blockingAwait();
        client(ADMIN)
                .writer(STREAM, Serializers.utf8())
                .write("e")
                .ignoreElement()
                .blockingAwait();
    }

    @AfterAll
    void stop() {
        vertx.close().await();
        clients.values().forEach(HeadraceClient::close);
        server.stop();
    }

    @TestFactory
    Stream<DynamicTest> allowsSameRolesOnEveryProtocol() {
        return Stream.of(
                        allows(
                                Operation.LIST_SCOPES,
                                "admin",
                                rpc(client -> client.administration().scopes().toList()),
                                http("GET", "", "")),
                        allows(
                                Operation.CREATE_SCOPE,
                                "admin",
                                rpc(client -> client.administration().createScope("s")),
                                http("POST", "", "{'scopeName':'s'}")),
                        allows(
                                Operation.DELETE_SCOPE,
                                "admin",
                                rpc(client -> client.administration().deleteScope("missing")),
                                http("DELETE", "/missing", "")),
                        allows(
                                Operation.CONFIGURE_SCOPE,
                                "admin",
                                rpc(client -> client.administration()
                                        .configureScope("s", ScopeConfiguration.defaults())
                                        .toSingleDefault(true)),
                                http("PUT", "/s/settings", "{}")),
                        allows(
                                Operation.READ_SCOPE,
                                "member outsider creator admin",
                                rpc(client ->
                                        client.administration().streams("s").toList()),
                                http("GET", "/s/streams", "")),
                        allows(
                                Operation.CREATE_STREAM,
                                "creator admin",
                                rpc(client -> client.administration().createStream(STREAM, ONE_SEGMENT)),
                                http(
                                        "POST",
                                        "/s/streams",
                                        "{'streamName':'t','scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}")),
                        allows(
                                Operation.UPDATE_STREAM,
                                "writer admin",
                                rpc(client -> client.administration()
                                        .updateStream(STREAM, ONE_SEGMENT)
                                        .toSingleDefault(true)),
                                http(
                                        "PUT",
                                        "/s/streams/t",
                                        "{'scalingPolicy':{'type':'FIXED_NUM_SEGMENTS','minSegments':1}}")),
                        allows(
                                Operation.SEAL_STREAM,
                                "writer admin",
                                rpc(client -> client.administration()
                                        .sealStream(MISSING)
                                        .toSingleDefault(true)),
                                http("PUT", "/s/streams/missing/state", "{'streamState':'SEALED'}")),
                        allows(
                                Operation.TRUNCATE_STREAM,
                                "writer admin",
                                rpc(client -> client.administration()
                                        .head(STREAM)
                                        .flatMapCompletable(client.administration()::truncate)
                                        .toSingleDefault(true)),
                                http("POST", "/s/streams/missing/truncate", "{'before':'earliest'}")),
                        allows(
                                Operation.SCALE_STREAM,
                                "writer admin",
                                rpc(client -> client.administration()
                                        .scale(MISSING, Set.of(0L), List.of(new KeyRange(0, 1)))
                                        .toSingleDefault(true)),
                                http("POST", "/s/streams/missing/scale", "{'segments':2}")),
                        allows(
                                Operation.DELETE_STREAM,
                                "writer admin",
                                rpc(client -> client.administration().deleteStream(MISSING)),
                                http("DELETE", "/s/streams/missing", "")),
                        allows(
                                Operation.READ_STREAM,
                                "reader writer member admin",
                                rpc(client -> client.reader(STREAM, Serializers.utf8())
                                        .events()
                                        .firstOrError()),
                                http("GET", "/s/streams/t/events?from=earliest", ""),
                                socket("{'op':'subscribe','stream':'s/t','permits':1}")),
                        allows(
                                Operation.LOCATE_SEGMENTS,
                                "reader writer appender member admin",
                                rpc(client -> client.administration().currentSegments(STREAM)),
                                bridge("watch", "{'stream':'s/t'}")),
                        allows(
                                Operation.WRITE_STREAM,
                                "writer admin",
                                rpc(client -> client.numberedWriter(
                                                STREAM, "named", Serializers.utf8(), WriterOptions.defaults())
                                        .write(1, "e")),
                                rpc(client -> client.writer(STREAM, Serializers.utf8())
                                        .begin()),
                                http("POST", "/s/streams/t/events?producer=p&sequence=1", "{}"),
                                http("POST", "/s/streams/t/events/last-sequence?producer=p", ""),
                                http("POST", "/s/streams/_MARKmissing/events", "{}"),
                                socket("{'op':'publish','stream':'s/t','producer':'p','sequence':1,'text':'e'}"),
                                socket("{'op':'producer','stream':'s/t','producer':'p'}"),
                                socket("{'op':'begin','stream':'s/t'}")),
                        allows(
                                Operation.APPEND_STREAM,
                                "writer appender admin",
                                http("POST", "/s/streams/t/events?producer=_random&sequence=1", "{}"),
                                socket("{'op':'producer','stream':'s/t','producer':'_random'}"),
                                rpc(client -> client.writer(STREAM, Serializers.utf8())
                                        .write("e")),
                                http("POST", "/s/streams/t/events", "{}"),
                                socket("{'op':'publish','stream':'s/t','text':'e'}"),
                                bridge("append", "{'stream':'s/t','events':[{'text':'e'}]}")),
                        allows(
                                Operation.CREATE_GROUP,
                                "member admin",
                                rpc(client -> client.readerGroups("s").create("g", GROUP)),
                                http("POST", "/s/readergroups", "{'readerGroupName':'h','streamList':['s/t']}"),
                                socket("{'op':'join','group':'s/w','streams':['s/t'],'permits':1}"),
                                bridge("join", "{'address':'a','group':'s/b','streams':['s/t']}")),
                        allows(
                                Operation.DESCRIBE_GROUP,
                                "member outsider admin",
                                rpc(client ->
                                        client.readerGroups("s").group("g").configuration()),
                                http("GET", "/s/readergroups/g", ""),
                                bridge("watch", "{'group':'s/g'}")),
                        allows(
                                Operation.READ_GROUP_LAG,
                                "member admin",
                                rpc(client ->
                                        client.readerGroups("s").group("g").lag()),
                                http("GET", "/s/readergroups/g/lag", "")),
                        allows(
                                Operation.UPDATE_GROUP,
                                "member admin",
                                rpc(client -> client.readerGroups("s")
                                        .group("g")
                                        .reset(GROUP)
                                        .toSingleDefault(true)),
                                http("POST", "/s/readergroups/g/reset", "{'to':'earliest'}")),
                        allows(
                                Operation.DELETE_GROUP,
                                "member admin",
                                rpc(client -> client.readerGroups("s").delete("g")),
                                http("DELETE", "/s/readergroups/g", "")),
                        allows(
                                Operation.CREATE_TABLE,
                                "creator admin",
                                rpc(client -> client.administration().createTable(TABLE, TableConfiguration.of(1, 1))),
                                http(
                                        "POST",
                                        "/s/kvtables",
                                        "{'keyValueTableName':'k','partitions':1,'primaryKeyBytes':1}")),
                        allows(
                                Operation.READ_TABLE,
                                "reader writer admin",
                                rpc(client -> table(client).exists("a")),
                                http("GET", "/s/kvtables/k/entries", "")),
                        allows(
                                Operation.WRITE_TABLE,
                                "writer admin",
                                rpc(client -> table(client).put("a", "b")),
                                http("PUT", "/s/kvtables/k/entries/a", "{}")),
                        allows(
                                Operation.DELETE_TABLE,
                                "writer admin",
                                rpc(client -> client.administration().deleteTable(new TableName("s", "missing"))),
                                http("DELETE", "/s/kvtables/missing", "")))
                .flatMap(tests -> tests);
    }

    @Test
    void createsOnAppendOnlyWithBothPermissionsAndWithinQuota() throws Exception {
        Administration admin = client(ADMIN).administration();
        admin.createScope("auto").blockingGet();
        admin.configureScope("auto", ScopeConfiguration.defaults().withCreateOnAppend(ONE_SEGMENT))
                .blockingAwait();
        admin.createStreamOnAppend(StreamName.of("auto/first")).blockingAwait();

        for (Attempt attempt : List.of(
                rpc(client -> client.writer(StreamName.of("auto/a"), Serializers.utf8())
                        .write("e")),
                http("POST", "/auto/streams/b/events", "{}"),
                http("POST", "/auto/streams/c/events?producer=p&sequence=1", "{}"),
                socket("{'op':'publish','stream':'auto/d','text':'e'}"),
                socket("{'op':'producer','stream':'auto/e','producer':'p'}"),
                socket("{'op':'begin','stream':'auto/f'}"),
                bridge("append", "{'stream':'auto/g','events':[{'text':'e'}]}"))) {
            for (String user : List.of("writer", "appender", "creator", "limited")) {
                assertThat(attempt.status.apply(user).await(HANG_SECONDS, TimeUnit.SECONDS))
                        .as("%s over %s", user, attempt.protocol)
                        .isEqualTo(403);
            }
            for (String user : List.of(ADMIN, "writer", "limited")) {
                assertThat(attempt.status.apply(user).await(HANG_SECONDS, TimeUnit.SECONDS))
                        .as("%s over %s", user, attempt.protocol)
                        .isIn(200, 201);
            }
        }
        assertThat(http("POST", "/s/streams/missing/events", "{}")
                        .status
                        .apply("writer")
                        .await(HANG_SECONDS, TimeUnit.SECONDS))
                .isEqualTo(404);
    }

    @Test
    void appendsLargeEventsAndFollowsScalingWithAppendPermission() {
        StreamName stream = StreamName.of("s/scaled");
        Administration admin = client(ADMIN).administration();
        admin.createStream(stream, ONE_SEGMENT).blockingGet();
        EventWriter<byte[]> writer = client("appender").writer(stream, Serializers.bytes());
        writer.writeFirst(List.of(StreamRecord.of(new byte[1]))).blockingGet();
        writer.write(new byte[9 << 20]).blockingGet();
        admin.scale(stream, Set.of(0L), List.of(new KeyRange(0, 1))).blockingAwait();
        writer.write(new byte[2]).blockingGet();
        writer.close().blockingAwait();

        assertThat(client(ADMIN)
                        .reader(stream, Serializers.bytes())
                        .events()
                        .take(3)
                        .map(event -> event.value().length)
                        .toList()
                        .blockingGet())
                .containsExactly(1, 9 << 20, 2);
    }

    private Stream<DynamicTest> allows(Operation operation, String roles, Attempt... attempts) {
        return Stream.of(attempts)
                .map(attempt -> DynamicTest.dynamicTest(operation + " over " + attempt.protocol, () -> {
                    List<String> allowed = new ArrayList<>();
                    for (Role role : ROLES) {
                        if (operation.target() == Operation.Target.GROUP) {
                            client(ADMIN)
                                    .readerGroups("s")
                                    .create("g", GROUP)
                                    .ignoreElement()
                                    .onErrorComplete(ConflictException.class::isInstance)
                                    .blockingAwait();
                        }
                        int status = attempt.status.apply(role.name).await(HANG_SECONDS, TimeUnit.SECONDS);
                        assertThat(status).as(role.name).isIn(200, 201, 204, 403, 404, 409);
                        if (status != 403) {
                            allowed.add(role.name);
                        }
                    }
                    assertThat(String.join(" ", allowed)).isEqualTo(roles);
                }));
    }

    private Attempt rpc(Function<HeadraceClient, Single<?>> call) {
        return new Attempt(
                "gRPC and TCP",
                user -> Future.fromCompletionStage(call.apply(client(user))
                        .map(result -> 200)
                        .onErrorReturn(failure -> {
                            if (failure instanceof NotFoundException) {
                                return 404;
                            } else if (failure instanceof ConflictException) {
                                return 409;
                            }
                            assertThat(failure)
                                    .isInstanceOf(RejectedException.class)
                                    .hasRootCauseInstanceOf(SecurityException.class);
                            return 403;
                        })
                        .toCompletionStage()));
    }

    private Attempt http(String method, String path, String body) {
        return new Attempt(
                "HTTP",
                user -> http.request(HttpMethod.valueOf(method), address.port(), address.host(), "/v1/scopes" + path)
                        .compose(request -> request.putHeader(
                                        "Authorization", credentials(user).authorization())
                                .send(json(body)))
                        .map(HttpClientResponse::statusCode));
    }

    private Attempt socket(String message) {
        return new Attempt(
                "WebSocket",
                user -> sockets.connect(new WebSocketConnectOptions()
                                .setHost(address.host())
                                .setPort(address.port())
                                .setURI("/v1/socket")
                                .addHeader("Authorization", credentials(user).authorization())
                                .addSubProtocol(TestWebSocketPeer.JSON))
                        .compose(socket -> {
                            Promise<String> reply = Promise.promise();
                            return socket.textMessageHandler(reply::tryComplete)
                                    .writeTextMessage(new JsonObject(json(message))
                                            .put("id", "1")
                                            .encode())
                                    .compose(sent -> reply.future())
                                    .map(text -> new JsonObject(text).getInteger("status", 200))
                                    .eventually(socket::close);
                        }));
    }

    private Attempt bridge(String name, String message) {
        return new Attempt(
                "the event bus",
                user -> vertx.deployVerticle(new BridgeVerticle(client(user)))
                        .compose(id -> vertx.eventBus()
                                .request("headrace." + name, new JsonObject(json(message)))
                                .map(200)
                                .otherwise(failure -> ((ReplyException) failure).failureCode())
                                .eventually(() -> vertx.undeploy(id))));
    }

    private HeadraceClient client(String user) {
        return clients.computeIfAbsent(
                user,
                added -> HeadraceClient.connect(
                        ClientOptions.of(URI.create(server.addresses().controller()))
                                .withLoops(1)
                                .withTrust(Path.of(trustFile()))
                                .withCredentials(credentials(user))));
    }

    private String trustFile() {
        return server.addresses().securityFields().getString("trust");
    }

    private static Credentials credentials(String user) {
        return Credentials.password(user, user);
    }

    private static KeyValueTable<String, String> table(HeadraceClient client) {
        return client.table(TABLE, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8());
    }

    private static String json(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }
}
