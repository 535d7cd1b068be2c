/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.StreamName;
import io.headrace.connector.ConnectionOptions;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OptionsTest {
    private static Options options(String... namesAndValues) {
        Map<String, String> all = new HashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            all.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        return new Options(all);
    }

    @ParameterizedTest
    @CsvSource({
        "kafka.bootstrap.servers, controller",
        "topic, stream",
        "maxOffsetsPerTrigger, maxBytesPerTrigger",
        "maxRecordsPerPartition, minPartitions",
        "password, passwordFile",
        "scope, scope/stream",
        "start_stream_cut, startingOffsets",
        "startingOffset, startingOffsets",
        "subscripe, subscribe",
        "STREAMS, stream"
    })
    void theNameOfAnotherConnectorOrATypingError(String name, String advice) {
        assertThatThrownBy(() -> options(name, "x"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("\"" + name + "\"", advice);
    }

    @Test
    void optionsOfSparkAreLeftAlone() {
        options("checkpointLocation", "/tmp/c", "path", "x", "queryName", "q", "serialization.format", "1");
    }

    @Test
    void caseDoesNotMatterAndLaterOptionsComeFirst() {
        Options options = options("CONTROLLER", "tcp://one:1", "failondataloss", "FALSE")
                .with(Map.of("controller", "tcp://two:2"));
        assertThat(options.connection()).isEqualTo(ConnectionOptions.of("tcp://two:2"));
        assertThat(DataLoss.of(options).fails()).isFalse();
    }

    @Test
    void wrongValues() {
        assertThatThrownBy(() -> options("exactlyOnce", "yes").flag("exactlyOnce", true))
                .hasMessage("\"exactlyOnce\" must be true or false, got \"yes\"");
        assertThatThrownBy(() -> options("maxBytesPerTrigger", "many").bytes("maxBytesPerTrigger"))
                .hasMessageContaining("such as 64m");
        assertThat(options("maxBytesPerTrigger", "2k").bytes("maxBytesPerTrigger"))
                .contains(2048L);
        assertThatThrownBy(() -> options("minPartitions", "0").number("minPartitions"))
                .hasMessageContaining("positive integer");
        assertThatThrownBy(() -> options().connection()).hasMessageContainingAll("\"controller\"", "tcp://");
        assertThatThrownBy(
                        () -> options("controller", "tcp://a:1", "user", "eve").connection())
                .hasMessageContainingAll("\"user\"", "\"passwordFile\"");
    }

    @Test
    void streamsByNameOrPattern() {
        Subscription named = Subscription.of(options("subscribe", "shop/orders, shop/returns"));
        assertThat(named.named()).containsExactly(StreamName.of("shop/orders"), StreamName.of("shop/returns"));
        Subscription fitting = Subscription.of(options("subscribePattern", "shop/.*"));
        assertThat(fitting.covers(StreamName.of("shop/orders"))).isTrue();
        assertThat(fitting.covers(StreamName.of("other/orders"))).isFalse();
        assertThatThrownBy(() -> Subscription.of(options())).hasMessageContaining("\"subscribe\" is missing");
        assertThatThrownBy(() -> Subscription.of(options("subscribe", "a/b", "subscribePattern", "a/.*")))
                .hasMessageContaining("are mutually exclusive");
        assertThatThrownBy(() -> Subscription.of(options("subscribePattern", "a/(")))
                .hasMessageContaining("\"subscribePattern\"");
        assertThatThrownBy(() -> Subscription.of(options("subscribe", "orders")))
                .hasMessageContaining("scope/stream");
    }

    @Test
    void whereAReadingBegins() {
        assertThat(bound("startingOffsets", "EARLIEST")).isSameAs(Bound.EARLIEST);
        assertThat(bound("startingOffsets", "latest")).isSameAs(Bound.LATEST);
        assertThat(bound()).isSameAs(Bound.LATEST);
        assertThatThrownBy(() -> bound("startingOffsets", "yesterday"))
                .hasMessageContainingAll("\"startingOffsets\"", "earliest", "latest", StreamOffsets.EXAMPLE);
        assertThatThrownBy(() -> bound("startingOffsets", "{\"a/b\":7}")).hasMessageContaining("\"startingOffsets\"");
        assertThatThrownBy(() -> bound("startingTimestamp", "2026-11-01")).hasMessageContaining("milliseconds");
        assertThatThrownBy(() -> bound("startingTimestamp", "0", "startingOffsets", "latest"))
                .hasMessage("\"startingOffsets\" and \"startingTimestamp\" are mutually exclusive");
    }

    private static Bound bound(String... namesAndValues) {
        return Bound.of(options(namesAndValues), "startingOffsets", "startingTimestamp", Bound.LATEST);
    }
}
