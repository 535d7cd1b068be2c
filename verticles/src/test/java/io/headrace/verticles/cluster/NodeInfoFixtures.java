/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.host.FeatureLevel;
import java.util.ArrayList;
import java.util.List;

/** Creates nodes and partition names for tests. */
public final class NodeInfoFixtures {
    private static final Endpoint ENDPOINT = new Endpoint("node.test", 1);

    private NodeInfoFixtures() {}

    public static NodeInfo node(String id, int weight) {
        return new NodeInfo(id, ENDPOINT, ENDPOINT, ENDPOINT, ENDPOINT, weight);
    }

    /** Returns the registration of a version with the next feature level. */
    public static NodeInfo newerNode(String id, int weight) {
        return NodeInfo.fromJson(node(id, weight).toJson().put("level", FeatureLevel.LATEST.number() + 1));
    }

    public static List<String> partitions(String kind, int count) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            names.add(kind + "-" + i);
        }
        return names;
    }
}
