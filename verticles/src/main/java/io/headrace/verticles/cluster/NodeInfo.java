/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.node.Endpoint;
import io.headrace.codecs.node.NodeLimits;
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The registration that a live node publishes.
 *
 * @param id the node ID, stable across restarts; consists of letters, digits, {@code .}, {@code _} and {@code -}
 * @param store the advertised segment store endpoint
 * @param controller the advertised controller endpoint
 * @param http the advertised HTTP endpoint
 * @param bus the advertised event bus endpoint; port 0 if unknown
 * @param weight the node's relative share of partitions, at least 1; 0 while the node is drained of all partitions
 * @param rejected the partitions that the node cannot open or serve, to be assigned to other nodes
 * @param faults the {@linkplain NodeFault#label labels} of the resources that the node cannot use
 * @param unreachable the IDs of the nodes that this node cannot connect to
 * @param hazelcast the advertised Hazelcast endpoint, or empty if the node does not use Hazelcast
 * @param featureLevel the highest level that the node understands
 * @param internal the endpoints that other nodes use instead of advertised ones, keyed by the advertised endpoint
 */
public record NodeInfo(
        String id,
        Endpoint store,
        Endpoint controller,
        Endpoint http,
        Endpoint bus,
        int weight,
        Set<String> rejected,
        Set<String> faults,
        Set<String> unreachable,
        Optional<Endpoint> hazelcast,
        FeatureLevel featureLevel,
        Map<Endpoint, Endpoint> internal) {
    private static final int FORMAT = 1;

    /** Version 0.4.0 requires this list, of which its nodes could have a subset. */
    private static final List<String> ROLES = List.of("store", "controller", "gateway");

    public NodeInfo {
        if (!NodeLimits.isValidId(id)) {
            throw new IllegalArgumentException(
                    "node ID must consist of 1 to 64 letters, digits, '.', '_' or '-', got \"" + id + "\"");
        }
        if (weight < 0) {
            throw new IllegalArgumentException("node weight must not be negative, got " + weight);
        }
        rejected = Set.copyOf(rejected);
        faults = Set.copyOf(faults);
        unreachable = Set.copyOf(unreachable);
        internal = Map.copyOf(internal);
    }

    /** Creates a registration with no rejected partitions and no Hazelcast endpoint. */
    public NodeInfo(String id, Endpoint store, Endpoint controller, Endpoint http, Endpoint bus, int weight) {
        this(
                id,
                store,
                controller,
                http,
                bus,
                weight,
                Set.of(),
                Set.of(),
                Set.of(),
                Optional.empty(),
                FeatureLevel.LATEST,
                Map.of());
    }

    /** Returns a copy with the given weight. */
    public NodeInfo withWeight(int newWeight) {
        return new NodeInfo(
                id,
                store,
                controller,
                http,
                bus,
                newWeight,
                rejected,
                faults,
                unreachable,
                hazelcast,
                featureLevel,
                internal);
    }

    /** Returns a copy that rejects exactly the given partitions. */
    public NodeInfo withRejected(Set<String> partitions) {
        return new NodeInfo(
                id,
                store,
                controller,
                http,
                bus,
                weight,
                partitions,
                faults,
                unreachable,
                hazelcast,
                featureLevel,
                internal);
    }

    /** Returns a copy with exactly the given faults. */
    public NodeInfo withFaults(Set<String> labels) {
        return new NodeInfo(
                id,
                store,
                controller,
                http,
                bus,
                weight,
                rejected,
                labels,
                unreachable,
                hazelcast,
                featureLevel,
                internal);
    }

    /** Returns a copy that reports exactly the given nodes as unreachable. */
    public NodeInfo withUnreachable(Set<String> nodes) {
        return new NodeInfo(
                id, store, controller, http, bus, weight, rejected, faults, nodes, hazelcast, featureLevel, internal);
    }

    /** Returns a copy with the given Hazelcast endpoint. */
    public NodeInfo withHazelcast(Optional<Endpoint> endpoint) {
        return new NodeInfo(
                id,
                store,
                controller,
                http,
                bus,
                weight,
                rejected,
                faults,
                unreachable,
                endpoint,
                featureLevel,
                internal);
    }

    /** Returns a copy with the given internal endpoints. */
    public NodeInfo withInternal(Map<Endpoint, Endpoint> endpoints) {
        return new NodeInfo(
                id,
                store,
                controller,
                http,
                bus,
                weight,
                rejected,
                faults,
                unreachable,
                hazelcast,
                featureLevel,
                endpoints);
    }

    /** Returns the address at which other nodes reach one of this node's advertised endpoints. */
    public Endpoint internalAddressOf(Endpoint advertised) {
        return internal.getOrDefault(advertised, advertised);
    }

    /** Returns the JSON representation. Older versions ignore fields that newer versions add. */
    public JsonObject toJson() {
        JsonObject json = new JsonObject()
                .put("format", FORMAT)
                .put("id", id)
                .put("store", store.toString())
                .put("controller", controller.toString())
                .put("http", http.toString())
                .put("bus", bus.toString())
                .put("roles", new JsonArray(ROLES))
                .put("weight", weight)
                .put("refused", new JsonArray(rejected.stream().sorted().toList()));
        hazelcast.ifPresent(endpoint -> json.put("hazelcast", endpoint.toString()));
        if (!faults.isEmpty()) {
            json.put("faults", new JsonArray(faults.stream().sorted().toList()));
        }
        if (!unreachable.isEmpty()) {
            json.put("unreachable", new JsonArray(unreachable.stream().sorted().toList()));
        }
        if (!internal.isEmpty()) {
            Map<String, Object> endpoints = new TreeMap<>();
            internal.forEach((advertised, direct) -> endpoints.put(advertised.toString(), direct.toString()));
            json.put("internal", new JsonObject(endpoints));
        }
        return json.put("level", featureLevel.number());
    }

    /** Returns whether a registration is that of a 0.4.0 node with only some roles. */
    public static boolean lacksRoles(JsonObject json) {
        return !ROLES.stream().allMatch(json.getJsonArray("roles", new JsonArray(ROLES))::contains);
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws IllegalArgumentException if the JSON is not a valid node registration
     */
    public static NodeInfo fromJson(JsonObject json) {
        try {
            Set<String> rejected = new HashSet<>();
            json.getJsonArray("refused").forEach(partition -> rejected.add((String) partition));
            return new NodeInfo(
                    json.getString("id"),
                    Endpoint.parse(json.getString("store")),
                    Endpoint.parse(json.getString("controller")),
                    Endpoint.parse(json.getString("http")),
                    Endpoint.parse(json.getString("bus")),
                    json.getInteger("weight"),
                    rejected,
                    optionalSet(json, "faults"),
                    optionalSet(json, "unreachable"),
                    Optional.ofNullable(json.getString("hazelcast")).map(Endpoint::parse),
                    new FeatureLevel(json.getInteger("level", FeatureLevel.NONE.number())),
                    json.getJsonObject("internal", new JsonObject()).stream()
                            .collect(Collectors.toMap(
                                    entry -> Endpoint.parse(entry.getKey()),
                                    entry -> Endpoint.parse((String) entry.getValue()))));
        } catch (ClassCastException | NullPointerException e) {
            throw new IllegalArgumentException("invalid node registration: " + json.encode(), e);
        }
    }

    private static Set<String> optionalSet(JsonObject json, String field) {
        return json.getJsonArray(field, new JsonArray()).stream()
                .map(String.class::cast)
                .collect(Collectors.toSet());
    }
}
