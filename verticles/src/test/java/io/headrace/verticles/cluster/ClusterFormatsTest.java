/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the formats stored in ZooKeeper, which must stay compatible across versions. */
final class ClusterFormatsTest {
    private static final NodeInfo NODE = new NodeInfo(
            "n1",
            new Endpoint("10.0.0.1", 12345),
            new Endpoint("::1", 9090),
            new Endpoint("host.test", 10081),
            new Endpoint("10.0.0.1", 5702),
            3);

    @Test
    void roundTripsNodeInfo() {
        String text = "{\"format\":1,\"id\":\"n1\",\"store\":\"10.0.0.1:12345\",\"controller\":\"[::1]:9090\","
                + "\"http\":\"host.test:10081\",\"bus\":\"10.0.0.1:5702\",\"roles\":[\"store\",\"controller\",\"gateway\"],\"weight\":3,"
                + "\"refused\":[\"segments-1\",\"segments-2\"],\"level\":7}";
        NodeInfo node = NODE.withRejected(Set.of("segments-2", "segments-1"));
        assertThat(node.toJson().encode()).isEqualTo(text);
        assertThat(NodeInfo.fromJson(new JsonObject(text))).isEqualTo(node);

        String reporting = text.replace("\"level", "\"unreachable\":[\"n2\"],\"level");
        assertThat(node.withUnreachable(Set.of("n2")).toJson().encode()).isEqualTo(reporting);
        assertThat(NodeInfo.fromJson(new JsonObject(reporting)).unreachable()).containsExactly("n2");
    }

    @Test
    void usesAdvertisedAddressOfNodeThatPublishesNoInternalOne() {
        Endpoint direct = new Endpoint("pod", 1);
        JsonObject json =
                NODE.withInternal(Map.of(NODE.store(), direct)).withWeight(0).toJson();
        assertThat(NodeInfo.fromJson(json).internalAddressOf(NODE.store())).isEqualTo(direct);
        assertThat(json.remove("internal")).hasToString("{\"10.0.0.1:12345\":\"pod:1\"}");
        assertThat(NodeInfo.fromJson(json).internalAddressOf(NODE.store())).isEqualTo(NODE.store());
    }

    @Test
    void usesLowestFeatureLevelOfLiveNodes() {
        JsonObject baseline = NODE.toJson();
        baseline.remove("level");
        NodeInfo newer = NodeInfoFixtures.newerNode("n2", 1);
        ClusterView mixed = new ClusterView(1, Map.of("n1", NodeInfo.fromJson(baseline), "n2", newer), Map.of());
        assertThat(mixed.featureLevel()).isEqualTo(FeatureLevel.NONE);
        assertThat(mixed.featureLevel().supports(newer.featureLevel())).isFalse();
        ClusterView upgraded = new ClusterView(1, Map.of("n2", newer), Map.of());
        assertThat(upgraded.featureLevel().supports(newer.featureLevel())).isTrue();
        assertThat(ClusterView.EMPTY.featureLevel()).isEqualTo(FeatureLevel.NONE);
    }

    @Test
    void roundTripsAssignment() {
        JsonObject json = new JsonObject("""
                {"format":1,"nodes":{"segments-0":"b"},"balanced":{"segments-0":7},
                 "members":{"b":{"weight":2,"failures":3,"failed":5,"flapping":true}},
                 "history":[{"time":7,"partitions":["segments-0"],"from":"a","to":"b","reason":"why"}]}""");
        PartitionAssignment assignment = new PartitionAssignment(
                4,
                Map.of("segments-0", "b"),
                Map.of("b", new PartitionAssignment.Member(2, 3, 5, true)),
                Map.of("segments-0", 7L),
                List.of(new PartitionMove(7, List.of("segments-0"), "a", "b", "why")));
        assertThat(assignment.toJson()).isEqualTo(json);
        assertThat(PartitionAssignment.fromJson(4, json)).isEqualTo(assignment);
        for (String field : json.fieldNames()) {
            for (Object invalid : Arrays.asList(null, 2, "text", JsonObject.of("x", true))) {
                assertThatThrownBy(() ->
                                PartitionAssignment.fromJson(4, json.copy().put(field, invalid)))
                        .isInstanceOf(IllegalArgumentException.class);
            }
        }
    }

    @Test
    void roundTripsLoadReportAndRejectsMalformedOnes() {
        JsonObject json = new JsonObject("{\"node\":\"a\",\"utilization\":0.5,\"partitions\":{\"segments-0\":0.25}}");
        NodeLoad load = new NodeLoad("a", 0.5, Map.of("segments-0", 0.25));
        assertThat(load.toJson()).isEqualTo(json);
        assertThat(NodeLoad.fromJson(json)).isEqualTo(load);
        for (Object invalid : List.of(
                "text",
                new JsonObject(),
                json.copy().put("utilization", 2),
                json.copy().put("partitions", JsonObject.of("segments-0", -1)),
                json.copy().put("partitions", JsonObject.of("segments-0", Double.NaN)))) {
            assertThatThrownBy(() -> NodeLoad.fromJson(invalid)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void roundTripsNodeReport() {
        NodeReport report = new NodeReport(1_700_000_000_000L, Map.of("n2", "10.0.0.2:5702: refused"), List.of());
        String text = "{\"format\":1,\"clock\":1700000000000,\"unreachable\":{\"n2\":\"10.0.0.2:5702: refused\"}}";
        assertThat(report.toJson().encode()).isEqualTo(text);
        assertThat(NodeReport.fromJson(new JsonObject(text).put("later", 1))).isEqualTo(report);
        for (String bad :
                List.of("{}", "{\"clock\":\"x\",\"unreachable\":{}}", "{\"clock\":1,\"unreachable\":{\"a\":1}}")) {
            assertThatThrownBy(() -> NodeReport.fromJson(new JsonObject(bad)))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void detectsNodeWithSomeRoles() {
        assertThat(NodeInfo.lacksRoles(NODE.toJson())).isFalse();
        assertThat(NodeInfo.lacksRoles(NODE.toJson().put("roles", JsonArray.of("store", "gateway"))))
                .isTrue();
    }

    @Test
    void ignoresUnknownFields() {
        JsonObject newer = NODE.toJson().put("zone", "a");
        assertThat(NodeInfo.fromJson(newer)).isEqualTo(NODE);
    }

    @Test
    void rejectsInvalidNodeInfo() {
        for (String text : List.of(
                "{}", "{\"id\":7}", NODE.toJson().put("store", "nowhere").encode())) {
            assertThatThrownBy(() -> NodeInfo.fromJson(new JsonObject(text)))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> NodeInfoFixtures.node("a/b", 1)).hasMessageContaining("a/b");
        assertThatThrownBy(() -> NodeInfoFixtures.node("a", -1)).hasMessageContaining("-1");
    }

    @Test
    void roundTripsClusterMetadata() {
        ClusterMetadata metadata = new ClusterMetadata("c", table(4), table(1));
        JsonObject json = metadata.toJson();
        assertThat(json.fieldNames()).containsExactly("format", "id", "segments", "streams");
        assertThat(json.encode())
                .startsWith("{\"format\":1,\"id\":\"c\",\"segments\":[0,0,")
                .contains("3,3],\"streams\":[0,0,")
                .endsWith("0,0]}");
        ClusterMetadata read = ClusterMetadata.fromJson(new JsonObject(json.encode()));
        assertThat(read).isEqualTo(metadata);
        assertThat(read.segmentsPartitions()).isEqualTo(4);
        assertThat(read.streamsPartitions()).isEqualTo(1);
        assertThat(ClusterMetadata.fromJson(metadata.toJson(FeatureLevel.LATEST)))
                .isEqualTo(metadata);
        assertThatThrownBy(() -> ClusterMetadata.fromJson(metadata.toJson(new FeatureLevel(99))))
                .hasMessageContainingAll("requires feature level 99", "upgrade Headrace");
        assertThatThrownBy(() -> ClusterMetadata.fromJson(metadata.toJson().put("format", 3)))
                .hasMessageContaining("format 3");
        assertThatThrownBy(() -> ClusterMetadata.fromJson(new JsonObject()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static List<Integer> table(int partitions) {
        return Arrays.stream(PartitionRouter.evenTable(partitions)).boxed().toList();
    }

    @Test
    void roundTripsReportedProblems() {
        NodeReport report =
                new NodeReport(1, Map.of(), List.of(new ReportedProblem("kind", "subject", "message", "remedy")));
        assertThat(NodeReport.fromJson(new JsonObject(report.toJson().encode())))
                .isEqualTo(report);
    }
}
