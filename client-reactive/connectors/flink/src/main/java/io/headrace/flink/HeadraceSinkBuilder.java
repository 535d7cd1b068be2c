/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.client.StreamName;
import io.headrace.connector.ConnectionOptions;
import io.headrace.flink.sink.EventEncoder;
import io.headrace.flink.sink.SinkOptions;
import java.time.Duration;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/** Settings of a {@link HeadraceSink}. Needed are a controller, a stream, and a serializer. */
public final class HeadraceSinkBuilder<T> {
    private String controller = "";
    private String user = "";
    private String passwordFile = "";
    private String tokenFile = "";
    private String trust = "";
    private String stream = "";
    private @Nullable SerializableFunction<T, @Nullable String> streamOf;
    private @Nullable SerializationSchema<T> serializer;
    private @Nullable SerializableFunction<T, @Nullable String> routingKey;
    private DeliveryGuarantee guarantee = DeliveryGuarantee.AT_LEAST_ONCE;
    private String name = "";
    private Duration deadline = Duration.ofMinutes(10);
    private Duration lease = Duration.ofMinutes(10);
    private long maxBytesInFlight = 16 << 20;
    private boolean failOnLostTransaction = true;

    HeadraceSinkBuilder() {}

    /** {@code tcp://host:port}, or {@code tls://host:port} with encryption; several of one cluster with commas. */
    public HeadraceSinkBuilder<T> controller(String addresses) {
        this.controller = addresses;
        return this;
    }

    /**
     * Who the job acts for.
     *
     * @param file has the password in its first line; each process of the job reads it, so the job itself has no secret
     */
    public HeadraceSinkBuilder<T> user(String user, String file) {
        this.user = user;
        this.passwordFile = file;
        return this;
    }

    /** A file with an access token of an OpenID provider in its first line, in place of a user. Renewed tokens are noticed. */
    public HeadraceSinkBuilder<T> tokenFile(String file) {
        this.tokenFile = file;
        return this;
    }

    /** A PEM file with the certificates that are trusted at {@code tls} addresses. Without it those that Java trusts. */
    public HeadraceSinkBuilder<T> trust(String pemFile) {
        this.trust = pemFile;
        return this;
    }

    /** The stream, as {@code scope/stream}. It must exist. */
    public HeadraceSinkBuilder<T> stream(String scopedName) {
        this.stream = scopedName;
        return this;
    }

    /** Another stream for some elements; null for those that go to the usual one. */
    public HeadraceSinkBuilder<T> streamOf(SerializableFunction<T, @Nullable String> other) {
        this.streamOf = other;
        return this;
    }

    /** Makes the bytes of an event, at most 8 MiB with {@link DeliveryGuarantee#EXACTLY_ONCE}. */
    public HeadraceSinkBuilder<T> serializer(SerializationSchema<T> schema) {
        this.serializer = schema;
        return this;
    }

    /** What events have in common that are to stay in order, such as a customer. Without it, or if it is null, there is no order. */
    public HeadraceSinkBuilder<T> routingKey(SerializableFunction<T, @Nullable String> key) {
        this.routingKey = key;
        return this;
    }

    /** What failures may do to events. At least once, unless something else is set. */
    public HeadraceSinkBuilder<T> deliveryGuarantee(DeliveryGuarantee other) {
        this.guarantee = other;
        return this;
    }

    /**
     * A name for this sink where the server lists transactions and writers. No other sink may have it at the same time: what a
     * sink of the same name has left behind is removed when this one starts. Without it, the name is made of the ids of the job
     * and the operator.
     */
    public HeadraceSinkBuilder<T> name(String unique) {
        this.name = unique;
        return this;
    }

    /** How long an event may take to become durable, such as while no server answers. Then the job fails. 10 minutes if not set. */
    public HeadraceSinkBuilder<T> deadline(Duration limit) {
        this.deadline = limit;
        return this;
    }

    /**
     * How long transactions outlive a job that has failed, if the server cannot keep prepared ones for ever. Servers refuse what
     * is above their own limit, which is 10 minutes unless they were told otherwise. 10 minutes if not set.
     */
    public HeadraceSinkBuilder<T> transactionLease(Duration limit) {
        this.lease = limit;
        return this;
    }

    /** How much each subtask may have sent that is not durable yet. It waits when there is more. 16 MiB if not set. */
    public HeadraceSinkBuilder<T> maxBytesInFlight(long bytes) {
        this.maxBytesInFlight = bytes;
        return this;
    }

    /**
     * Whether a job stops if a transaction is gone that it has to commit, and with it the events. Otherwise it logs that, and
     * goes on. True if not set.
     */
    public HeadraceSinkBuilder<T> failOnLostTransaction(boolean fail) {
        this.failOnLostTransaction = fail;
        return this;
    }

    /**
     * The sink.
     *
     * @throws IllegalArgumentException if a setting is missing or wrong
     */
    public HeadraceSink<T> build() {
        if (controller.isEmpty()) {
            throw new IllegalArgumentException("a sink needs a controller, such as tcp://127.0.0.1:9090");
        }
        if (serializer == null) {
            throw new IllegalArgumentException("a sink needs a serializer");
        }
        var unused = StreamName.of(stream);
        var options = new SinkOptions(
                new ConnectionOptions(controller, user, passwordFile, tokenFile, trust),
                guarantee,
                name,
                deadline,
                lease,
                maxBytesInFlight,
                failOnLostTransaction);
        return new HeadraceSink<>(options, new EventEncoder<>(serializer, stream, streamOf, routingKey));
    }
}
