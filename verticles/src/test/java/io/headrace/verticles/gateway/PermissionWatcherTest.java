/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.codecs.name.Slots;
import io.headrace.codecs.record.KeySelection;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.AccessService;
import io.headrace.security.AuditTrail;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.security.Quota;
import io.headrace.security.Ticket;
import io.headrace.security.TicketGrant;
import io.headrace.security.TicketHolder;
import io.headrace.security.TicketSubject;
import io.headrace.security.TicketTarget;
import io.headrace.verticles.access.TestAccess;
import io.headrace.verticles.gateway.data.DataApi;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.quota.OwnerMonitor;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Counts the work that ticket holders cause. Each holder's subject and table have its number as their name. */
@ExtendWith(VertxExtension.class)
final class PermissionWatcherTest {
    private static final UUID ID = new UUID(1, 1);

    /** Exceeds the longest chain of event loop tasks that a tick starts. */
    private static final int TASKS_PER_TICK = 10;

    private final List<StreamName> deleted = new ArrayList<>();
    private final List<Integer> closed = new ArrayList<>();
    private TestAccess access;
    private Principal site;
    private Context loop;
    private GatewaySecurity security;
    private PermissionWatcher watcher;
    private TicketTargetMonitor targets;
    private LogoutMonitor logouts;
    private long owner = 1;
    private boolean isAvailable = true;
    private boolean isUpgraded = true;
    private CompletableFuture<?> storeDelay = CompletableFuture.completedFuture(ID);
    private StreamConfiguration records =
            StreamConfiguration.of(ScalingPolicy.fixed(1)).withRecords(true);
    private int tests;
    private int lookups;
    private int listings;

    private final class CountingStore implements LogoutStore {
        private final Map<UUID, Long> entries = new HashMap<>();
        private Listener listener = (key, end) -> {};

        @Override
        public CompletionStage<Long> get(UUID key) {
            lookups++;
            return isAvailable
                    ? storeDelay.thenApplyAsync(
                            done -> entries.getOrDefault(key, 0L), task -> loop.runOnContext(nothing -> task.run()))
                    : UNAVAILABLE.get(key);
        }

        @Override
        public CompletionStage<?> add(UUID key, long endMillis) {
            entries.put(key, endMillis);
            listener.onEntry(key, endMillis);
            return CompletableFuture.completedFuture(key);
        }

        @Override
        public void watch(Listener added) {
            listener = added;
        }
    }

    @BeforeEach
    void open(Vertx vertx, @TempDir Path directory) {
        access = new TestAccess(directory);
        access.add("site", "prn::*,READ_UPDATE");
        site = access.control
                .authenticate(null, "site", "")
                .toCompletableFuture()
                .join();
        PartitionRouter<StreamCommand, StreamReply> streams = PartitionRouter.ofScopes(new int[Slots.COUNT]);
        streams.setFeatureLevel(() -> isUpgraded ? FeatureLevel.LATEST : FeatureLevel.V0_4);
        streams.setRemoteTransport((partition, command, replyTo) -> {
            if (isAvailable) {
                replyTo.reply(execute(command));
            } else {
                replyTo.lost("no owner");
            }
        });
        loop = vertx.getOrCreateContext();
        security = new GatewaySecurity(vertx, access.control, new CountingStore(), new OwnerMonitor(AuditTrail.NONE));
        targets = new TicketTargetMonitor(loop, new GatewayCommandSender(vertx, streams));
        logouts = new LogoutMonitor(loop, security);
        watcher = new PermissionWatcher(access.control);
        watcher.addMonitor(targets);
        watcher.addMonitor(logouts);
    }

    @AfterEach
    void close() {
        access.close();
    }

    @Test
    void touchesIdleHoldersOnlyWhenTheirTicketsEnd() {
        IntStream.range(0, 400).forEach(this::connect);
        tick(2);

        tick(60);
        assertThat(List.of(tests, lookups, listings)).containsExactly(0, 0, 30);

        delete(7);
        tick(2);
        assertThat(List.of(tests, lookups)).containsExactly(1, 1);

        access.advanceClock(Duration.ofHours(1));
        tick(2);
        assertThat(List.of(tests, lookups)).containsExactly(1, 0);

        revoke(9);
        tick(2);
        assertThat(lookups).isZero();
        assertThat(closed).containsExactly(7, 0, 9);

        access.revoke("site", "prn::*");
        tick(1);
        assertThat(closed).hasSize(400);
        tick(2);
        assertThat(List.of(tests, lookups, listings)).containsOnly(0);
    }

    @Test
    void noticesChangesBetweenLoginAndWatchDespiteOutage() {
        connect(0);
        tick(2);
        delete(1);
        revoke(2);
        tick(2);

        isAvailable = false;
        connect(1);
        connect(2);
        tick(4);
        assertThat(closed).isEmpty();
        isAvailable = true;
        tick(2);

        assertThat(closed).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void noticesDeletionThatNoListNames() {
        IntStream.range(0, 3).forEach(this::connect);
        tick(2);

        delete(0);
        owner++;
        tick(2);
        assertThat(closed).containsExactly(0);

        isUpgraded = false;
        delete(1);
        tick(2);
        assertThat(closed).containsExactly(0, 1);
    }

    @Test
    void sharesLookupsAmongConcurrentRequests() {
        TicketHolder holder = holder(0);

        await(() -> Future.all(IntStream.range(0, 1_000)
                .mapToObj(i -> Future.all(targets.verify(holder), logouts.verify(holder)))
                .toList()));

        assertThat(lookups).as("two each for the table and the subject").isEqualTo(4);
    }

    @Test
    void neverUsesLookupThatStartedBeforeRequest() {
        assertThatThrownBy(() -> await(() -> {
                    var unused = targets.verify(holder(0));
                    delete(0);
                    return targets.verify(holder(0));
                }))
                .hasMessageContaining("was deleted");
    }

    @Test
    void refusesReadingByKeyUntilStreamHasWholeEvents() {
        TicketTarget stream = new TicketTarget(false, "s", "t", ID.toString());
        KeySelection ann = KeySelection.key(UTF_8.encode("ann"));
        TicketHolder reader = holder(ticket(0, new TicketGrant(stream, ann, true, false)));

        assertThatThrownBy(() -> await(() -> targets.verify(reader))).hasMessageContaining("headrace.whole-events");
        await(() -> targets.verify(holder(ticket(0, new TicketGrant(stream, ann, false, true)))));
        await(() -> targets.verify(holder(ticket(0, new TicketGrant(stream, KeySelection.ALL, true, true)))));

        records = records.withWholeEvents();
        await(() -> targets.verify(reader));
    }

    @Test
    void refusesTicketsWhileRevocationsAreUnavailable() {
        isAvailable = false;

        assertThatThrownBy(() -> await(() -> logouts.verify(holder(0)))).hasMessageContaining("cannot verify");
        assertThatThrownBy(() -> await(() -> logouts.admit(holder(0).ticketSubject())))
                .hasMessageContaining("cannot issue");
    }

    @Test
    @Tag("long")
    void completesSlowLoginAfterSocketsAuthenticationTimeout(Vertx vertx) throws Exception {
        storeDelay = new CompletableFuture<>();
        HttpServer server = vertx.createHttpServer();
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:1"))) {
            await(() -> {
                ApiRouter router = new ApiRouter(Router.router(vertx), vertx, security);
                router.auth().enableTickets(targets);
                DataApi.mount(router, vertx, client, DataOptions.DEFAULT);
                return server.requestHandler(router).listen(0, "127.0.0.1");
            });
            WebSocketClient sockets = vertx.createWebSocketClient();
            revoke(1);
            BlockingQueue<String> valid = logIn(sockets, server, ticket(0));
            BlockingQueue<String> revoked = logIn(sockets, server, ticket(1));
            BlockingQueue<String> invalid = logIn(sockets, server, Ticket.PREFIX);
            assertThat(invalid.take()).contains("401");
            String timeout = invalid.take();
            assertThat(timeout).startsWith("closed");

            storeDelay.complete(null);

            assertThat(valid.take()).contains("\"authenticated\"");
            assertThat(revoked.take()).contains("401");
            assertThat(revoked.take()).isEqualTo(timeout);
            sockets.close().await();
        }
    }

    /** Returns the server's messages, followed by its close code. */
    private static BlockingQueue<String> logIn(WebSocketClient sockets, HttpServer server, String ticket) {
        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        WebSocket socket =
                sockets.connect(server.actualPort(), "127.0.0.1", "/v1/socket").await();
        socket.textMessageHandler(received::add)
                .closeHandler(nothing -> received.add("closed with " + socket.closeStatusCode()))
                .writeTextMessage(JsonObject.of("op", "authenticate", "id", "a", "token", ticket)
                        .encode())
                .await();
        return received;
    }

    @Test
    void refusesRevocationThatOlderNodesWouldIgnore() {
        assertThatThrownBy(() -> await(() -> logouts.revoke(site, holder(0).ticketSubject(), 0, FeatureLevel.V0_4)))
                .hasMessageContaining("complete its upgrade");
    }

    @Test
    void limitsRevocationsOfEachCaller() {
        TicketSubject subject = holder(0).ticketSubject();
        // The hour may change once.
        assertThatThrownBy(() -> onLoop(() -> IntStream.rangeClosed(0, 2 * LogoutMonitor.MAX_REVOCATIONS_PER_HOUR)
                        .forEach(i -> logouts.revoke(site, subject, 0, FeatureLevel.LATEST))))
                .hasMessageContaining("10000 revocations in one hour");

        await(() -> logouts.revoke(AccessService.UNRESTRICTED, subject, 0, FeatureLevel.LATEST));
        access.advanceClock(Duration.ofHours(1));
        revoke(0);
    }

    private StreamReply execute(StreamCommand command) {
        if (command instanceof StreamCommand.ListDeletions list) {
            listings++;
            boolean isComplete = list.owner() == owner;
            List<StreamName> names =
                    isComplete ? deleted.stream().skip(list.count()).toList() : List.of();
            assertThat(isUpgraded).as("the owner understands the command").isTrue();
            return new StreamReply.Deletions(owner, deleted.size(), isComplete, names);
        }
        lookups++;
        if (command instanceof StreamCommand.GetStreamConfiguration get) {
            return new StreamReply.Configuration(get.stream(), records, new StreamReply.Identity(ID, 0));
        }
        return deleted.contains(new StreamName("s", ((StreamCommand.GetTableConfiguration) command).table()))
                ? new StreamReply.Table(StreamReply.TableStatus.TABLE_NOT_FOUND, null, null)
                : new StreamReply.Table(StreamReply.TableStatus.SUCCESS, null, new StreamReply.Identity(ID, 0));
    }

    /** Returns a ticket that expires after {@code number + 1} hours. */
    private String ticket(int number) {
        TicketTarget table = new TicketTarget(true, "s", "" + number, ID.toString());
        return ticket(number, new TicketGrant(table, KeySelection.ALL, true, false));
    }

    private String ticket(int number, TicketGrant grant) {
        long end = access.control.clock().millis() + TimeUnit.HOURS.toMillis(number + 1L);
        return access.control
                .issueTicket(site, "" + number, Quota.UNLIMITED, 0, List.of(grant), end)
                .text();
    }

    private TicketHolder holder(int number) {
        return holder(ticket(number));
    }

    private TicketHolder holder(String ticket) {
        return (TicketHolder)
                access.control.authenticateTicket(ticket).toCompletableFuture().join();
    }

    private void connect(int number) {
        TicketHolder holder = holder(number);
        BooleanSupplier isAllowed = () -> {
            tests++;
            return security.authorizer.isAllowed(holder, Operation.READ_TABLE.on("s", "" + number));
        };
        onLoop(() -> watcher.watch(holder, isAllowed, () -> closed.add(number)));
    }

    private void delete(int number) {
        deleted.add(new StreamName("s", "" + number));
    }

    private void revoke(int number) {
        await(() -> logouts.revoke(site, holder(number).ticketSubject(), 0, FeatureLevel.LATEST));
    }

    /** Resets the counts, and runs ticks with all the work that they start. */
    private void tick(int count) {
        tests = 0;
        lookups = 0;
        listings = 0;
        for (int i = 0; i < count * TASKS_PER_TICK; i++) {
            onLoop(i % TASKS_PER_TICK == 0 ? watcher::tick : () -> {});
        }
    }

    private void onLoop(Runnable task) {
        await(() -> {
            task.run();
            return Future.succeededFuture();
        });
    }

    private void await(Supplier<Future<?>> call) {
        CompletableFuture.supplyAsync(call, task -> loop.runOnContext(nothing -> task.run()))
                .thenCompose(Future::toCompletionStage)
                .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                .join();
    }
}
