/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.client.StreamName;
import io.headrace.connector.ConnectionOptions;
import io.headrace.flink.sink.EventEncoder;
import io.headrace.flink.sink.SinkOptions;
import java.time.Duration;
import java.util.Map;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link HeadraceSink}. A controller, a stream and a serializer are required. Values are validated by
 * {@link #build}. Not thread-safe.
 *
 * @param <T> the element type
 */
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
    private @Nullable SerializableFunction<T, @Nullable Long> timestamp;
    private @Nullable SerializableFunction<T, Map<String, byte @Nullable []>> headers;
    private DeliveryGuarantee guarantee = DeliveryGuarantee.AT_LEAST_ONCE;
    private String name = "";
    private Duration deadline = Duration.ofMinutes(10);
    private Duration lease = Duration.ofMinutes(10);
    private long maxBytesInFlight = 16 << 20;
    private boolean failOnLostTransaction = true;

    HeadraceSinkBuilder() {}

    /**
     * Sets the controller addresses. Required.
     *
     * @param addresses comma-separated addresses of one cluster, each {@code tcp://host:port} or
     *     {@code tls://host:port}
     */
    public HeadraceSinkBuilder<T> controller(String addresses) {
        this.controller = addresses;
        return this;
    }

    /**
     * Enables password authentication. Cannot be combined with {@link #tokenFile(String)}.
     *
     * @param user the username
     * @param file a file with the password on its first line. Each of the job's processes reads it locally, so the
     *     password is not serialized with the job.
     */
    public HeadraceSinkBuilder<T> user(String user, String file) {
        this.user = user;
        this.passwordFile = file;
        return this;
    }

    /**
     * Enables authentication with an OpenID access token. Cannot be combined with {@link #user(String, String)}.
     *
     * @param file a file with the token on its first line, available on every host. It is reread for each request, so
     *     the token can be rotated.
     */
    public HeadraceSinkBuilder<T> tokenFile(String file) {
        this.tokenFile = file;
        return this;
    }

    /**
     * Sets the PEM file with the CA certificates to trust for {@code tls} addresses. Defaults to the JVM's trust store.
     */
    public HeadraceSinkBuilder<T> trust(String pemFile) {
        this.trust = pemFile;
        return this;
    }

    /** Sets the default target stream, as {@code scope/stream}. Required. The stream must exist. */
    public HeadraceSinkBuilder<T> stream(String scopedName) {
        this.stream = scopedName;
        return this;
    }

    /**
     * Sets a function that selects each element's target stream. It runs on the task thread and returns
     * {@code scope/stream}, or null for the default stream.
     */
    public HeadraceSinkBuilder<T> streamOf(SerializableFunction<T, @Nullable String> selector) {
        this.streamOf = selector;
        return this;
    }

    /**
     * Sets the event serializer. Required. The job fails if the serializer returns null or, with
     * {@link DeliveryGuarantee#EXACTLY_ONCE}, more than 8 MiB.
     */
    public HeadraceSinkBuilder<T> serializer(SerializationSchema<T> schema) {
        this.serializer = schema;
        return this;
    }

    /**
     * Sets a function that extracts the routing key, such as a customer ID. It runs on the task thread. Events from one
     * subtask with the same key are stored in order. Events are unordered if the function is not set or returns null.
     */
    public HeadraceSinkBuilder<T> routingKey(SerializableFunction<T, @Nullable String> key) {
        this.routingKey = key;
        return this;
    }

    /**
     * Sets a function that returns each record's timestamp in epoch milliseconds, or null for the time of writing. It
     * runs on the task thread. A timestamp fails the job unless the stream has the format {@code records}. By default, such
     * a stream stores the timestamp of the Flink record, if there is one.
     */
    public HeadraceSinkBuilder<T> timestamp(SerializableFunction<T, @Nullable Long> millis) {
        this.timestamp = millis;
        return this;
    }

    /**
     * Sets a function that returns each record's headers, whose values may be null. It runs on the task thread. A header
     * fails the job unless the stream has the format {@code records}.
     */
    public HeadraceSinkBuilder<T> headers(SerializableFunction<T, Map<String, byte @Nullable []>> byName) {
        this.headers = byName;
        return this;
    }

    /** Sets the delivery guarantee. Defaults to {@link DeliveryGuarantee#AT_LEAST_ONCE}. */
    public HeadraceSinkBuilder<T> deliveryGuarantee(DeliveryGuarantee deliveryGuarantee) {
        this.guarantee = deliveryGuarantee;
        return this;
    }

    /**
     * Sets the name that identifies this sink's transactions and writers on the server. It must be unique among running
     * sinks, because a starting sink aborts transactions left under the same name. By default, the name is derived from
     * the job and operator IDs.
     *
     * @param sinkName up to 200 letters, digits, dots, hyphens and inner underscores
     */
    public HeadraceSinkBuilder<T> name(String sinkName) {
        this.name = sinkName;
        return this;
    }

    /**
     * Sets the maximum time for an event to become durable, for example during a server outage. A timeout fails the
     * job. Must be at least 1 ms; defaults to 10 minutes.
     */
    public HeadraceSinkBuilder<T> deadline(Duration limit) {
        this.deadline = limit;
        return this;
    }

    /**
     * Sets how long transactions stay open after a job failure on servers that do not support prepared transactions.
     * Must be between 10 seconds and 30 days; defaults to 10 minutes. The server rejects leases above its own limit,
     * which also defaults to 10 minutes.
     */
    public HeadraceSinkBuilder<T> transactionLease(Duration limit) {
        this.lease = limit;
        return this;
    }

    /**
     * Sets the per-subtask limit on bytes that are sent but not yet durable. The subtask blocks at the limit, although
     * one event is always allowed in flight. Must be positive; defaults to 16 MiB.
     */
    public HeadraceSinkBuilder<T> maxBytesInFlight(long bytes) {
        this.maxBytesInFlight = bytes;
        return this;
    }

    /**
     * Sets whether the job fails if a transaction and its events are lost before the commit. If false, the job logs an
     * error and continues. Defaults to true.
     */
    public HeadraceSinkBuilder<T> failOnLostTransaction(boolean fail) {
        this.failOnLostTransaction = fail;
        return this;
    }

    /**
     * Builds the sink. Does not connect to the server.
     *
     * @throws IllegalArgumentException if a setting is missing or invalid
     */
    public HeadraceSink<T> build() {
        if (controller.isEmpty()) {
            throw new IllegalArgumentException("controller(...) is required, for example tcp://127.0.0.1:9090");
        }
        if (serializer == null) {
            throw new IllegalArgumentException("serializer(...) is required");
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
        return new HeadraceSink<>(
                options, new EventEncoder<>(serializer, stream, streamOf, routingKey, timestamp, headers));
    }
}
