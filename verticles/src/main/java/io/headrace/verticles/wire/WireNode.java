/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.platform.LogLimiter;
import io.headrace.security.AccessService;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.ListenerTls;
import io.headrace.verticles.quota.OwnerMonitor;
import io.headrace.verticles.quota.QuotaManager;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.LoggerFactory;

/** State shared by all segment store connections in a process. Thread-safe. */
public final class WireNode {
    private static final int LOG_LINES_PER_INTERVAL = 20;

    /**
     * In-flight size at which pooled buffers are no longer retained, because they use direct memory and may be half
     * empty.
     */
    private static final long MAX_RETAINED_BYTES = 32 << 20;

    /** With three, an owner's share is one, and all anonymous clients together leave one free. */
    private static final int EXEMPTIONS = 3;

    private static final AtomicInteger NODES = new AtomicInteger();

    private final int number = NODES.incrementAndGet();
    private final AccessService access;
    private final QuotaManager quotas;
    private final ListenerTls tls;
    private final PartitionRouter<SegmentCommand, SegmentReply> partitions;
    private final PartitionRouter<StreamCommand, StreamReply> streams;
    private final ByteBudget requestBytes;
    private final WireOptions options;
    private final WireCounters counters = new WireCounters();
    private final LogLimiter log = new LogLimiter(LoggerFactory.getLogger(WireNode.class), LOG_LINES_PER_INTERVAL);
    private final AtomicLong connections = new AtomicLong();
    private final ConnectionLimiter limit;
    private final ByteBudget partialFrames;
    private final ByteBudget exemptions = new ByteBudget(EXEMPTIONS);
    private final ByteBudget bindings;
    private final WriterEvictionPolicy<BindingTracker> writerEviction = new WriterEvictionPolicy<>();
    private final ByteBudget unsent;
    private final AppendRateLimiter appendRate = new AppendRateLimiter(System::nanoTime);
    private volatile boolean writesPaused;
    private volatile TransitPolicy transit = TransitPolicy.NONE;
    private volatile BooleanSupplier sessionRenewalCondition = () -> true;

    /**
     * Creates the shared state.
     *
     * @param streams reports the formats of streams
     * @param requestBytes the limit for in-flight appends and requests across all connections. An owner's
     *     connections are paused when its share is full
     * @param access verifies tokens
     */
    public WireNode(
            PartitionRouter<SegmentCommand, SegmentReply> partitions,
            PartitionRouter<StreamCommand, StreamReply> streams,
            long requestBytes,
            WireOptions options,
            AccessService access,
            ListenerTls tls) {
        this.access = access;
        this.quotas = new QuotaManager(access);
        this.tls = tls;
        this.partitions = partitions;
        this.streams = streams;
        this.requestBytes = new ByteBudget(requestBytes, requestBytes - requestBytes / 4 - 1);
        this.options = options;
        this.limit = new ConnectionLimiter("store", options.connections());
        this.partialFrames = new ByteBudget(options.limits().partialFrameBytes());
        this.bindings = new ByteBudget(options.bindingBytes(), options.bindingBytes() / 8 * 7);
        long unsentBytes = options.limits().unsentBytes();
        this.unsent = new ByteBudget(unsentBytes, unsentBytes / 2);
    }

    /**
     * Pauses or resumes writes. While writes are paused, a connection is served until it sends an append or a table
     * entry update, and is then paused; no request is rejected. Appends to reader group state are still served, because
     * readers depend on them.
     */
    public void setWritesPaused(boolean paused) {
        writesPaused = paused;
    }

    boolean writesPaused() {
        return writesPaused;
    }

    /**
     * Limits the total append rate by briefly pausing the writes of connections that append more than 1 MiB/s.
     *
     * @param bytesPerSecond the limit, or 0 for none
     */
    public void setAppendRateLimit(long bytesPerSecond) {
        appendRate.setLimit(bytesPerSecond);
    }

    AppendRateLimiter appendRate() {
        return appendRate;
    }

    /** Sets the policy for deferring writer setups and reads while partitions move between nodes. */
    public void setTransitPolicy(TransitPolicy policy) {
        transit = policy;
    }

    TransitPolicy transit() {
        return transit;
    }

    /**
     * Sets when the node may renew the leases of reader group sessions. Renewals are not logged, so nothing else fences a
     * previous owner.
     *
     * @param condition called on any event loop
     */
    public void setSessionRenewalCondition(BooleanSupplier condition) {
        sessionRenewalCondition = condition;
    }

    boolean mayRenewSessions() {
        return sessionRenewalCondition.getAsBoolean();
    }

    /** Makes the clients of this listener known to the node's monitor. */
    public void registerWith(OwnerMonitor owners) {
        owners.register(quotas);
        owners.register("segment store requests", requestBytes);
        owners.register("partly received segment store commands", partialFrames);
        owners.register("segment store replies", unsent);
        owners.register("segment store writers and waiting reads", bindings);
    }

    public WireCounters counters() {
        return counters;
    }

    public WireOptions options() {
        return options;
    }

    /**
     * Returns the port to pass to Vert.x. A negative value selects an ephemeral port that is shared by all servers
     * using that value.
     */
    int listeningPort() {
        return options.port() == 0 ? -number : options.port();
    }

    PartitionRouter<SegmentCommand, SegmentReply> partitions() {
        return partitions;
    }

    PartitionRouter<StreamCommand, StreamReply> streams() {
        return streams;
    }

    AccessService access() {
        return access;
    }

    /** Returns the quota manager for this listener. */
    QuotaManager quotas() {
        return quotas;
    }

    ListenerTls tls() {
        return tls;
    }

    /** Returns the budget for in-flight appends and requests. */
    ByteBudget requestBytes() {
        return requestBytes;
    }

    ConnectionLimiter limit() {
        return limit;
    }

    /** Returns the budget for partially received commands. */
    ByteBudget partialFrames() {
        return partialFrames;
    }

    /** Returns whether connections may retain pooled read buffers instead of copying them to the heap. */
    boolean canRetainBuffers() {
        return requestBytes.inFlight() + partialFrames.inFlight() < MAX_RETAINED_BYTES;
    }

    /** Returns the permits that let one connection complete its frame while its share of {@link #partialFrames} is full. */
    ByteBudget exemptions() {
        return exemptions;
    }

    /** Returns the budget for writers, pending reads and transient segments. */
    ByteBudget bindings() {
        return bindings;
    }

    WriterEvictionPolicy<BindingTracker> writerEviction() {
        return writerEviction;
    }

    /** Returns the budget for unsent replies. Above the low-water mark, stalled clients are disconnected. */
    ByteBudget unsent() {
        return unsent;
    }

    LogLimiter log() {
        return log;
    }

    long nextConnectionId() {
        return connections.incrementAndGet();
    }
}
