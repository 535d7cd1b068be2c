/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.bus.CommandBus.RetryOptions;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.junit5.VertxExtension;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests commands that cannot be delivered immediately. Cluster tests cover normal delivery. */
@ExtendWith(VertxExtension.class)
final class CommandBusTest {
    private static final SegmentCommand COMMAND = new SegmentCommand.Seal("s/a/0.#epoch.0");
    private static final SegmentReply REPLY = new SegmentReply.Sealed("s/a/0.#epoch.0");
    /** Leaves half of the deadline for the reply to the last attempt. */
    private static final RetryOptions SHORT = new RetryOptions(600, 600, 0);

    private static final RetryOptions LONG = new RetryOptions(40_000, 40_000, 0);

    private volatile @Nullable String owner = "b";
    private volatile Optional<String> relay = Optional.empty();
    private Vertx vertx;

    @BeforeEach
    void setUp(Vertx vertx) {
        this.vertx = vertx;
    }

    private CommandBus<SegmentCommand, SegmentReply> bus(RetryOptions retryOptions) {
        return new CommandBus<>(
                vertx,
                "segments",
                SegmentCommand.class,
                SegmentReply.class,
                partition -> owner,
                node -> relay.orElse(node),
                retryOptions);
    }

    private static final class Outcome implements ReplyTo<Object> {
        final CompletableFuture<String> result = new CompletableFuture<>();

        @Override
        public void reply(Object reply) {
            result.complete("reply: " + reply);
        }

        @Override
        public void lost(String reason) {
            result.complete(reason);
        }
    }

    private static String outcome(CommandBus<SegmentCommand, SegmentReply> bus) throws Exception {
        Outcome outcome = new Outcome();
        bus.submit(3, COMMAND, outcome);
        String result = outcome.result.get();
        assertThat(bus.inFlightBytes()).isZero();
        return result;
    }

    private void stubNode(String id, Consumer<Message<Buffer>> behavior) {
        vertx.eventBus().<Buffer>consumer("headrace.segments." + id, behavior::accept);
    }

    private static void sendReply(Message<Buffer> message) {
        message.reply(Buffer.buffer(new byte[] {0}).appendBytes(new CommandFormat<>(SegmentReply.class).write(REPLY)));
    }

    @Test
    void failsAtDeadlineWithoutOwner() throws Exception {
        owner = null;
        assertThat(outcome(bus(SHORT))).isEqualTo("partition segments-3 currently has no owner");
    }

    @Test
    void waitsForOwner() throws Exception {
        owner = null;
        stubNode("c", CommandBusTest::sendReply);
        Outcome outcome = new Outcome();
        bus(LONG).submit(3, COMMAND, outcome);
        owner = "c";
        assertThat(outcome.result.get()).isEqualTo("reply: " + REPLY);
    }

    /** The gateway submits commands from its own Vert.x instance. */
    @Test
    void retriesForCallerOnAnotherVertxInstance() throws Exception {
        owner = null;
        stubNode("c", CommandBusTest::sendReply);
        Outcome retried = new Outcome();
        Outcome direct = new Outcome();
        Vertx gateway = Vertx.vertx();
        try {
            gateway.eventBus().consumer("request", request -> {
                bus(LONG).submit(3, COMMAND, retried);
                owner = "c";
                bus(LONG).submit(3, COMMAND, direct);
            });
            gateway.eventBus().send("request", "");
            assertThat(retried.result.get()).isEqualTo(direct.result.get()).isEqualTo("reply: " + REPLY);
        } finally {
            gateway.close().await();
        }
    }

    @Test
    void namesUnreachableNodeInError() throws Exception {
        assertThat(outcome(bus(SHORT))).startsWith("node b: ");
    }

    @Test
    void reportsThatNodeIsNotOwner() throws Exception {
        bus(SHORT).listen("b", PartitionRouter.ofSegments(PartitionRouter.evenTable(4)));
        assertThat(outcome(bus(SHORT))).isEqualTo("node b: not the owner of segments-3");
        bus(SHORT).listen("c", PartitionRouter.ofSegments(PartitionRouter.evenTable(2)));
        owner = "c";
        assertThat(outcome(bus(SHORT))).isEqualTo("node c: not the owner of segments-3");
    }

    @Test
    void followsMovedPartition() throws Exception {
        bus(SHORT).listen("b", PartitionRouter.ofSegments(PartitionRouter.evenTable(4)));
        stubNode("c", CommandBusTest::sendReply);
        AtomicInteger lookups = new AtomicInteger();
        CommandBus<SegmentCommand, SegmentReply> bus = new CommandBus<>(
                vertx,
                "segments",
                SegmentCommand.class,
                SegmentReply.class,
                partition -> lookups.getAndIncrement() < 2 ? "b" : "c",
                node -> node,
                LONG);
        assertThat(outcome(bus)).isEqualTo("reply: " + REPLY);
        assertThat(lookups).hasValueGreaterThan(2);
    }

    @Test
    void retriesThroughRelayOnceLinkIsKnownToBeBroken() throws Exception {
        CommandBus<SegmentCommand, SegmentReply> third = bus(LONG);
        third.listen("c", PartitionRouter.ofSegments(PartitionRouter.evenTable(4)));
        CompletableFuture<Long> relayedBytes = new CompletableFuture<>();
        stubNode("b", message -> {
            if (relay.isEmpty()) {
                relay = Optional.of("c");
            } else {
                relayedBytes.complete(third.inFlightBytes());
                sendReply(message);
            }
        });
        assertThat(outcome(bus(new RetryOptions(40_000, 40_000, 1)))).isEqualTo("reply: " + REPLY);
        assertThat(relayedBytes.get()).isPositive();
        assertThat(third.inFlightBytes()).isZero();
    }

    @Test
    void answersRelayedPingOnlyIfTargetResponds() {
        relay = Optional.of("c");
        bus(LONG).listen("c", PartitionRouter.ofSegments(PartitionRouter.evenTable(4)));
        assertThatThrownBy(() -> bus(LONG).ping("b", 100).await()).hasMessageContaining("Timed out");
        bus(LONG).listen("b", PartitionRouter.ofSegments(PartitionRouter.evenTable(4)));
        bus(LONG).ping("b", 40_000).await();
    }

    @Test
    void forwardsUnexecutedLocalCommandToOwner() throws Exception {
        stubNode("b", CommandBusTest::sendReply);
        Outcome outcome = new Outcome();
        bus(LONG).withForwarding(3, COMMAND, outcome).notExecuted("segments-3 is closed");
        assertThat(outcome.result.get()).isEqualTo("reply: " + REPLY);
    }

    @Test
    void retriesUnknownOutcomeOnlyIfAllowed() throws Exception {
        AtomicInteger received = new AtomicInteger();
        stubNode("b", message -> {
            if (received.incrementAndGet() < 3) {
                message.reply(Buffer.buffer("\1it failed"));
            } else {
                sendReply(message);
            }
        });
        assertThat(outcome(bus(LONG))).isEqualTo("node b: it failed");
        assertThat(received).hasValue(1);
        received.set(0);
        assertThat(outcome(bus(new RetryOptions(40_000, 40_000, 2)))).isEqualTo("reply: " + REPLY);
        received.set(0);
        assertThat(outcome(bus(new RetryOptions(40_000, 40_000, 1)))).isEqualTo("node b: it failed");

        Outcome once = new Outcome();
        bus(LONG).withForwarding(3, COMMAND, once).lost("the log failed");
        assertThat(once.result.get()).isEqualTo("the log failed");
        Outcome retried = new Outcome();
        bus(new RetryOptions(40_000, 40_000, 2))
                .withForwarding(3, COMMAND, retried)
                .lost("the log failed");
        assertThat(retried.result.get()).isEqualTo("reply: " + REPLY);
    }

    @Test
    void retriesAfterAttemptTimeout() throws Exception {
        AtomicInteger received = new AtomicInteger();
        stubNode("b", message -> {
            if (received.incrementAndGet() > 1) {
                sendReply(message);
            }
        });
        assertThat(outcome(bus(new RetryOptions(40_000, 100, 3)))).isEqualTo("reply: " + REPLY);
    }

    /** The original reply matters, because a retried create would return "already exists". */
    @Test
    void acceptsLateReply() throws Exception {
        List<Message<Buffer>> received = new ArrayList<>();
        stubNode("b", message -> {
            received.add(message);
            if (received.size() == 2) {
                sendReply(received.get(0));
            }
        });
        assertThat(outcome(bus(new RetryOptions(40_000, 100, 1_000)))).isEqualTo("reply: " + REPLY);
    }

    @Test
    void abortsAttemptWhenOwnerChanges() throws Exception {
        stubNode("b", message -> owner = "c");
        stubNode("c", CommandBusTest::sendReply);
        assertThat(outcome(bus(LONG))).isEqualTo("node b lost ownership of segments-3 before replying");
        owner = "b";
        assertThat(outcome(bus(new RetryOptions(40_000, 40_000, 1)))).isEqualTo("reply: " + REPLY);
    }

    @Test
    void rejectsUnsupportedCommandVersion() throws Exception {
        bus(SHORT).listen("b", PartitionRouter.ofSegments(PartitionRouter.evenTable(4)));
        Buffer response = vertx.eventBus()
                .<Buffer>request("headrace.segments.b", Buffer.buffer(new byte[] {2, 0, 0, 0, 3}))
                .toCompletionStage()
                .toCompletableFuture()
                .get()
                .body();
        assertThat(response.toString()).contains("unsupported command format version");
    }

    @Test
    void rejectsUnknownReplyType() throws Exception {
        stubNode("b", message -> message.reply(Buffer.buffer("\0what?")));
        assertThat(outcome(bus(SHORT))).contains("a reply of unknown type");
    }
}
