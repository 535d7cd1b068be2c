/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends commands to remote partitions of one kind and returns their replies within a deadline. If a command is lost,
 * the sender decides whether to retry it.
 *
 * <p>Each node listens on one address that contains its ID. Every attempt looks up the partition owner in the cluster
 * view, so addresses do not move with partitions. A command that was not executed because the partition has moved or
 * has no owner waits for the next owner, so a handover only delays it. A command with an unknown outcome is retried a
 * limited number of times, and only if the partition kind allows it. The first reply wins even if it is late, because
 * the reply to a retry only reports that the work was already done.
 *
 * <p>If the link to the owner is broken, another node relays the message and its reply, once.
 *
 * <pre>
 * command  version 1 · partition, 4 bytes · command, see CommandFormat
 * ping     version 1 · -1, 4 bytes; the reply is "not executed"
 * relay    version 1 · -2, 4 bytes · length, 4 bytes · UTF-8 ID of the target node · command or ping
 * reply    0 · reply   or   1 (lost) · UTF-8 reason   or   2 (not executed) · UTF-8 reason
 * </pre>
 */
public final class CommandBus<C, R> implements PartitionRouter.RemoteTransport<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(CommandBus.class);

    private static final byte VERSION = 1;
    private static final byte REPLY = 0;
    private static final byte LOST = 1;
    private static final byte NOT_EXECUTED = 2;
    private static final int HEADER_BYTES = 1 + Integer.BYTES;

    /** The partition of a ping. Nodes of all versions respond to a command for a partition that they do not own. */
    private static final int NO_PARTITION = -1;

    /** The partition of a message that the receiver passes on to another node. */
    private static final int RELAY = -2;

    /** Memory overhead of an in-flight command, in addition to its serialized size. */
    private static final int OVERHEAD_BYTES = 512;

    /** Maximum total size of in-flight commands. Commands that exceed it are reported as lost immediately. */
    private static final long MAX_IN_FLIGHT_BYTES = 32L << 20;

    private static final long CHECK_INTERVAL_MILLIS = 250;
    private static final long INITIAL_BACKOFF_MILLIS = 10;
    private static final long MAX_BACKOFF_MILLIS = 320;

    /**
     * Timeout and retry settings for commands.
     *
     * @param deadlineMillis the total time after which a command is reported as lost
     * @param attemptTimeoutMillis the time after which the outcome of an attempt is considered unknown
     * @param maxRetries the maximum number of retries after an unknown outcome; 0 if retrying is unsafe
     */
    public record RetryOptions(long deadlineMillis, long attemptTimeoutMillis, int maxRetries) {
        /** For commands that the sender retries itself. The deadline exceeds the recovery time of a partition. */
        public static final RetryOptions NO_RETRY = new RetryOptions(20_000, 20_000, 0);

        /** For idempotent commands, where a retry joins the operation that the first attempt started. */
        public static final RetryOptions IDEMPOTENT = new RetryOptions(20_000, 5_000, 3);
    }

    private final Vertx vertx;
    private final EventBus bus;
    private final String kind;
    private final CommandFormat<C> commands;
    private final CommandFormat<R> replies;
    private final Function<Integer, @Nullable String> ownerLookup;
    private final UnaryOperator<String> nextHop;
    private final RetryOptions retryOptions;
    private final AtomicLong bytes = new AtomicLong();
    private final LongAdder sent = new LongAdder();
    private final LongAdder delayed = new LongAdder();
    private final LongAdder lost = new LongAdder();

    /**
     * Creates a bus for one partition kind.
     *
     * @param kind the partition kind, used in event bus addresses
     * @param commands the sealed command interface
     * @param replies the sealed reply interface
     * @param ownerLookup returns the ID of the node that owns a partition, or null if it has no owner; called on any thread
     * @param nextHop returns the node that receives the messages for a node, which is normally that node; called on any thread
     */
    public CommandBus(
            Vertx vertx,
            String kind,
            Class<C> commands,
            Class<R> replies,
            Function<Integer, @Nullable String> ownerLookup,
            UnaryOperator<String> nextHop,
            RetryOptions retryOptions) {
        this.vertx = vertx;
        this.bus = vertx.eventBus();
        this.kind = kind;
        this.commands = new CommandFormat<>(commands);
        this.replies = new CommandFormat<>(replies);
        this.ownerLookup = ownerLookup;
        this.nextHop = nextHop;
        this.retryOptions = retryOptions;
    }

    private String address(String node) {
        return ClusteredVertx.address(kind, node);
    }

    /** Returns the partition kind, as used in partition names. */
    public String kind() {
        return kind;
    }

    /** Returns the number of messages sent, including those sent to this node for a newly acquired partition. */
    public long sent() {
        return sent.sum();
    }

    /** Returns the number of times a command was delayed by a partition move or a retry. */
    public long delayed() {
        return delayed.sum();
    }

    /** Returns the number of commands reported as lost. */
    public long lost() {
        return lost.sum();
    }

    /** Returns the memory used by in-flight commands, in bytes. */
    public long inFlightBytes() {
        return bytes.get();
    }

    /** Pings a node. The future fails if the node does not respond in time. */
    Future<?> ping(String node, long timeoutMillis) {
        return request(node, nextHop.apply(node), header(NO_PARTITION, 0), timeoutMillis);
    }

    private static Buffer header(int partition, int bodyBytes) {
        return Buffer.buffer(HEADER_BYTES + bodyBytes).appendByte(VERSION).appendInt(partition);
    }

    /** Sends a message to a node, either directly or through the relay {@code hop}. */
    private Future<Message<Buffer>> request(String node, String hop, Buffer message, long timeoutMillis) {
        Buffer sent = message;
        if (!hop.equals(node)) {
            byte[] target = node.getBytes(StandardCharsets.UTF_8);
            sent = header(RELAY, Integer.BYTES + target.length + message.length())
                    .appendInt(target.length)
                    .appendBytes(target)
                    .appendBuffer(message);
        }
        return bus.request(address(hop), sent, new DeliveryOptions().setSendTimeout(timeoutMillis));
    }

    @Override
    public void submit(int partition, C command, ReplyTo<? super R> replyTo) {
        new InFlightCommand(partition, command, replyTo).start();
    }

    @Override
    public ReplyTo<? super R> withForwarding(int partition, C command, ReplyTo<? super R> replyTo) {
        return new ReplyTo<R>() {
            @Override
            public void reply(R reply) {
                replyTo.reply(reply);
            }

            @Override
            public void lost(String reason) {
                if (retryOptions.maxRetries == 0) {
                    replyTo.lost(reason);
                } else {
                    submit(partition, command, replyTo);
                }
            }

            @Override
            public void notExecuted(String reason) {
                submit(partition, command, replyTo);
            }
        };
    }

    /** An in-flight command. Its steps run sequentially on any thread; a late reply may complete it at any time. */
    private final class InFlightCommand {
        private final int partition;
        private final ReplyTo<? super R> replyTo;
        private final byte[] body;
        private final long deadlineNanos =
                System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(retryOptions.deadlineMillis);
        private final AtomicBoolean completed = new AtomicBoolean();
        private int backoffCount;
        private int retriesLeft = retryOptions.maxRetries;

        InFlightCommand(int partition, C command, ReplyTo<? super R> replyTo) {
            this.partition = partition;
            this.replyTo = replyTo;
            this.body = commands.write(command);
        }

        void start() {
            if (bytes.addAndGet(body.length + OVERHEAD_BYTES) > MAX_IN_FLIGHT_BYTES) {
                lost("in-flight commands to other nodes exceed the limit of " + MAX_IN_FLIGHT_BYTES + " bytes");
            } else {
                attempt();
            }
        }

        private void attempt() {
            if (completed.get()) {
                return;
            }
            String node = ownerLookup.apply(partition);
            if (node == null) {
                scheduleRetry("partition " + kind + "-" + partition + " currently has no owner");
                return;
            }
            String hop = nextHop.apply(node);
            sent.increment();
            Attempt attempt = new Attempt(node, hop);
            request(node, hop, header(partition, body.length).appendBytes(body), Math.max(1, remainingMillis()))
                    .onComplete(response -> {
                        boolean isReply =
                                response.succeeded() && response.result().body().getByte(0) == REPLY;
                        if (!attempt.tryComplete() && !isReply) {
                            return;
                        }
                        if (response.succeeded()) {
                            onResponse(node, response.result().body());
                        } else {
                            onFailure(
                                    "node " + node + ": " + response.cause().getMessage(),
                                    wasNotSent(response.cause()));
                        }
                    });
        }

        /**
         * One delivery attempt. The event bus does not report undeliverable messages, and the target node may stop
         * before it replies. An attempt therefore also ends when it times out, or shortly after the node loses the
         * partition or the route changes.
         */
        private final class Attempt {
            private final String node;
            private final String hop;
            private final AtomicBoolean ended = new AtomicBoolean();
            private final long attemptDeadlineNanos =
                    System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(retryOptions.attemptTimeoutMillis);
            private final long timerId;
            private boolean moved;

            Attempt(String node, String hop) {
                this.node = node;
                this.hop = hop;
                this.timerId = vertx.setPeriodic(CHECK_INTERVAL_MILLIS, this::checkProgress);
            }

            /** Runs on the timer thread, possibly before the constructor returns. */
            private void checkProgress(long timer) {
                if (System.nanoTime() - attemptDeadlineNanos >= 0) {
                    if (tryComplete(timer)) {
                        onFailure(
                                "node " + node + ": no reply within " + retryOptions.attemptTimeoutMillis + " ms",
                                false);
                    }
                } else if (node.equals(ownerLookup.apply(partition)) && hop.equals(nextHop.apply(node))) {
                    moved = false;
                } else if (!moved) {
                    moved = true; // the reply may still be in flight
                } else if (tryComplete(timer)) {
                    onFailure(
                            node.equals(ownerLookup.apply(partition))
                                    ? "the route to node " + node + " changed before it replied"
                                    : "node " + node + " lost ownership of " + kind + "-" + partition
                                            + " before replying",
                            false);
                }
            }

            /** Completes the attempt. Returns false if it was already complete. */
            boolean tryComplete() {
                return tryComplete(timerId);
            }

            private boolean tryComplete(long timer) {
                vertx.cancelTimer(timer);
                return ended.compareAndSet(false, true);
            }
        }

        private void onResponse(String node, Buffer response) {
            byte type = response.getByte(0);
            if (type != REPLY) {
                onFailure("node " + node + ": " + response.getString(1, response.length()), type == NOT_EXECUTED);
                return;
            }
            R reply;
            try {
                reply = replies.read(response.getBytes(), 1, response.length() - 1);
            } catch (IllegalArgumentException e) {
                LOG.error("Received a reply of unknown type from node {}", node, e);
                lost("received a reply of unknown type from node " + node);
                return;
            }
            if (tryComplete()) {
                replyTo.reply(reply);
            }
        }

        private void onFailure(String reason, boolean wasNotExecuted) {
            if (wasNotExecuted || retriesLeft-- > 0) {
                scheduleRetry(reason);
            } else {
                lost(reason);
            }
        }

        private void scheduleRetry(String reason) {
            long backoffMillis = Backoff.delayMillis(backoffCount++, INITIAL_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS);
            if (remainingMillis() <= backoffMillis) {
                lost(reason);
                return;
            }
            delayed.increment();
            vertx.setTimer(backoffMillis, id -> attempt());
        }

        private long remainingMillis() {
            return TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
        }

        private void lost(String reason) {
            if (tryComplete()) {
                lost.increment();
                replyTo.lost(reason);
            }
        }

        /** Completes the command. Returns false if it was already complete. */
        private boolean tryComplete() {
            boolean isFirst = completed.compareAndSet(false, true);
            if (isFirst) {
                bytes.addAndGet(-(body.length + OVERHEAD_BYTES));
            }
            return isFirst;
        }
    }

    private static boolean wasNotSent(Throwable cause) {
        return cause instanceof ReplyException failure && failure.failureType() == ReplyFailure.NO_HANDLERS;
    }

    /** Receives commands from other nodes until the returned consumer is unregistered. */
    public MessageConsumer<Buffer> listen(String nodeId, PartitionRouter<C, R> partitions) {
        return bus.consumer(address(nodeId), message -> onMessage(message, partitions));
    }

    private void onMessage(Message<Buffer> message, PartitionRouter<C, R> partitions) {
        RemoteReplyTo<R> response = new RemoteReplyTo<>(message, replies);
        Buffer body = message.body();
        if (body.length() < HEADER_BYTES || body.getByte(0) != VERSION) {
            response.lost("unsupported command format version");
            return;
        }
        int partition = body.getInt(1);
        if (partition == RELAY) {
            relay(message);
            return;
        }
        HostedPartition<C, R> owner =
                partition < 0 || partition >= partitions.count() ? null : partitions.getLocal(partition);
        if (owner == null) {
            response.notExecuted("not the owner of " + kind + "-" + partition);
            return;
        }
        C command;
        try {
            command = commands.read(body.getBytes(), HEADER_BYTES, body.length() - HEADER_BYTES);
        } catch (IllegalArgumentException e) {
            LOG.error("Received an unknown command from another node", e);
            response.lost("unknown command");
            return;
        }
        owner.submit(command, response);
    }

    /** Sends no reply of its own, which the sender of a ping would mistake for the target's. A failure resembles a lost message. */
    private void relay(Message<Buffer> message) {
        Buffer body = message.body();
        int start = HEADER_BYTES + Integer.BYTES;
        int end = start + body.getInt(HEADER_BYTES);
        String target = body.getString(start, end);
        long size = (long) body.length() + OVERHEAD_BYTES;
        if (bytes.addAndGet(size) > MAX_IN_FLIGHT_BYTES) {
            bytes.addAndGet(-size);
            return;
        }
        request(target, target, body.getBuffer(end, body.length()), retryOptions.deadlineMillis)
                .onComplete(response -> {
                    bytes.addAndGet(-size);
                    if (response.succeeded()) {
                        message.reply(response.result().body());
                    }
                });
    }

    private record RemoteReplyTo<R>(Message<Buffer> message, CommandFormat<R> replies) implements ReplyTo<R> {
        @Override
        public void reply(R reply) {
            byte[] bytes = replies.write(reply);
            message.reply(Buffer.buffer(1 + bytes.length).appendByte(REPLY).appendBytes(bytes));
        }

        @Override
        public void lost(String reason) {
            message.reply(Buffer.buffer().appendByte(LOST).appendString(reason));
        }

        @Override
        public void notExecuted(String reason) {
            message.reply(Buffer.buffer().appendByte(NOT_EXECUTED).appendString(reason));
        }
    }
}
