/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.util.Map;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;

final class HeadraceSourceTest {

    private static HeadraceSourceBuilder<String> orders() {
        return HeadraceSource.<String>builder()
                .controller("tcp://127.0.0.1:9090")
                .streams("shop/orders")
                .deserializer(new SimpleStringSchema());
    }

    private static String cut(String stream) {
        return new StreamCut(StreamName.of(stream), Map.of(0L, 7L)).toText();
    }

    @Test
    void rejectsInvalidSettings() {
        assertRejected(HeadraceSource.<String>builder(), "deserializer(...)");
        assertRejected(HeadraceSource.<String>builder().deserializer(new SimpleStringSchema()), "controller(...)");
        assertRejected(orders().streams(), "either streams(...) or streamPattern(...)");
        assertRejected(orders().streamPattern("shop/.*"), "either streams(...) or streamPattern(...)");
        assertRejected(orders().streams().streamPattern("shop/("), "not a valid regular expression");
        assertRejected(orders().streams("orders"), "stream name must have the form scope/stream, got \"orders\"");
        assertRejected(
                orders().startingAt(StartingPosition.cuts(cut("shop/other"))),
                "the configured streams are [shop/orders]");
        assertRejected(
                orders().startingAt(StartingPosition.cuts(cut("shop/orders"), cut("shop/orders"))),
                "multiple cuts for the same stream");
        assertRejected(
                orders().streams("shop/orders", "shop/carts").boundedBy(StoppingPosition.cuts(cut("shop/orders"))),
                "missing cuts for [shop/carts]");
        assertRejected(orders().user("ann", ""), "user and password file must be set together");
    }

    private static void assertRejected(HeadraceSourceBuilder<String> builder, String message) {
        assertThatThrownBy(builder::build)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void retainsBoundednessAndLineageAfterSerialization() throws Exception {
        HeadraceSource<String> source = orders().startingAt(StartingPosition.cuts(cut("shop/orders")))
                .boundedBy(StoppingPosition.latest())
                .build();
        HeadraceSource<String> copy = InstantiationUtil.clone(source);
        assertThat(copy.getBoundedness()).isEqualTo(Boundedness.BOUNDED);
        assertThat(copy.getLineageVertex().datasets())
                .extracting(LineageDataset::namespace, LineageDataset::name)
                .containsExactly(tuple("headrace://127.0.0.1:9090", "shop/orders"));
    }
}
