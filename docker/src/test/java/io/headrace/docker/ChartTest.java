/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.marcnuri.helm.Helm;
import com.marcnuri.helm.LintResult;
import com.marcnuri.helm.TemplateCommand;
import io.kubernetes.client.openapi.JSON;
import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1PodDisruptionBudget;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1ServicePort;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Renders the Helm chart and validates the manifests against the Kubernetes API model. */
final class ChartTest {
    private static final Map<String, Class<?>> KINDS = Map.of(
            "StatefulSet", V1StatefulSet.class,
            "Service", V1Service.class,
            "PodDisruptionBudget", V1PodDisruptionBudget.class);

    private static final String KUBERNETES_VERSION = "1.30.0";

    private final Helm chart = new Helm(Path.of("chart"));

    @Test
    void passesHelmLint() {
        LintResult result = chart.lint().strict().quiet().call();
        assertThat(result.isFailed()).as(result.getMessages().toString()).isFalse();
    }

    @Test
    void rendersStandaloneStatefulSet() {
        List<Object> manifests = manifests(template());
        assertThat(manifests).hasSize(3);
        V1StatefulSet server = ofKind(manifests, V1StatefulSet.class).get(0);
        assertThat(arguments(server)).contains("--advertised-host $(POD).plant.svc");
    }

    @Test
    void rendersThreeReplicasPerComponent() {
        List<Object> manifests = manifests(cluster());
        List<V1StatefulSet> components = ofKind(manifests, V1StatefulSet.class);
        assertThat(components)
                .extracting(component -> component.getMetadata().getName())
                .containsExactlyInAnyOrder("streams-zookeeper", "streams-bookie", "streams-node");
        assertThat(components)
                .extracting(component -> component.getSpec().getReplicas())
                .containsOnly(3);
        assertThat(ofKind(manifests, V1PodDisruptionBudget.class)).hasSize(3);
    }

    /**
     * Writes stall if a bookie and ZooKeeper are unavailable at the
     * same time.
     */
    @Test
    void upgradesOneComponentAtATime() {
        List<V1StatefulSet> before = statefulSets("old", "", "");
        List<V1StatefulSet> first = statefulSets("old", "new", "");
        List<V1StatefulSet> second = statefulSets("old", "new", "new");
        List<V1StatefulSet> third = statefulSets("new", "", "");
        assertThat(changedStatefulSetNames(before, first)).containsExactly("streams-zookeeper");
        assertThat(changedStatefulSetNames(first, second)).containsExactly("streams-bookie");
        assertThat(changedStatefulSetNames(second, third)).containsExactly("streams-node");
    }

    @Test
    void leavesRestartsToOperatorIfRequested() {
        assertThat(ofKind(manifests(cluster().set("cluster.updateStrategy", "OnDelete")), V1StatefulSet.class))
                .extracting(component -> component.getSpec().getUpdateStrategy().getType())
                .containsOnly("OnDelete");
    }

    @Test
    void exposesEachNodeUnderExternalHostname() {
        List<Object> manifests = manifests(cluster().set("outside.domain", "example.org"));
        assertThat(ofKind(manifests, V1Service.class))
                .filteredOn(service -> "LoadBalancer".equals(service.getSpec().getType()))
                .allSatisfy(service -> assertThat(service.getSpec().getPorts())
                        .extracting(V1ServicePort::getName)
                        .isSubsetOf("controller", "store", "http"))
                .extracting(service ->
                        service.getMetadata().getAnnotations().get("external-dns.alpha.kubernetes.io/hostname"))
                .containsExactlyInAnyOrder(
                        "streams-bootstrap.example.org",
                        "streams-node-0.example.org",
                        "streams-node-1.example.org",
                        "streams-node-2.example.org");
        assertThat(ofKind(manifests, V1StatefulSet.class))
                .extracting(ChartTest::arguments)
                .anyMatch(arguments -> arguments.contains("--advertised-host $(POD).example.org"));
    }

    /** A pod's IP address changes when the pod is replaced, and JVMs cache the old address for 30 seconds. */
    @Test
    void createsServicePerPod() {
        List<Object> manifests = manifests(cluster().set("cluster.bookies.count", 4));
        List<String> pods = ofKind(manifests, V1StatefulSet.class).stream()
                .flatMap(component -> IntStream.range(0, component.getSpec().getReplicas())
                        .mapToObj(number -> component.getMetadata().getName() + "-" + number))
                .toList();
        assertThat(ofKind(manifests, V1Service.class))
                .filteredOn(service -> service.getMetadata()
                        .getName()
                        .equals(service.getSpec().getSelector().get("statefulset.kubernetes.io/pod-name")))
                .extracting(service -> service.getMetadata().getName())
                .containsExactlyInAnyOrderElementsOf(pods);
    }

    @Test
    void addsNodesAndBookiesWithoutReplacingPods() {
        List<V1StatefulSet> grown = ofKind(
                manifests(cluster().set("cluster.nodes.count", 100).set("cluster.bookies.count", 20)),
                V1StatefulSet.class);

        assertThat(grown)
                .extracting(component -> component.getSpec().getReplicas())
                .containsExactlyInAnyOrder(3, 20, 100);
        grown.forEach(component -> component.getSpec().setReplicas(3));
        assertThat(grown).isEqualTo(ofKind(manifests(cluster()), V1StatefulSet.class));
    }

    @Test
    void rejectsFewerBookiesThanEnsembleSize() {
        assertThatThrownBy(() -> cluster()
                        .set("cluster.copies", "3/3/2")
                        .set("cluster.bookies.count", 2)
                        .call())
                .hasMessageContaining("cluster.bookies.count is 2, which is too few");
    }

    @Test
    void passesStorageSecretOnlyToNodes() {
        assertThat(ofKind(manifests(cluster().set("cluster.tier2Secret", "keys")), V1StatefulSet.class))
                .filteredOn(component -> container(component).getEnvFrom().stream()
                        .anyMatch(from -> from.getSecretRef().getName().equals("keys")))
                .extracting(component -> component.getMetadata().getName())
                .containsExactly("streams-node");
    }

    /** This allows their DNS names to be published first. */
    @Test
    void createsLoadBalancersWithoutReplacingPods() {
        List<Object> manifests =
                manifests(cluster().set("outside.domain", "example.org").set("outside.advertised", false));
        assertThat(ofKind(manifests, V1Service.class))
                .anyMatch(service -> "LoadBalancer".equals(service.getSpec().getType()));
        assertThat(ofKind(manifests, V1StatefulSet.class)).isEqualTo(ofKind(manifests(cluster()), V1StatefulSet.class));
    }

    @Test
    void rejectsOverlongReleaseName() {
        assertThatThrownBy(() -> cluster().withName("s".repeat(43)).call())
                .hasMessageContaining("at most 42 characters");
    }

    @Test
    void requiresLongTermStorageForCluster() {
        assertThatThrownBy(() -> template().set("cluster.enabled", true).call())
                .hasMessageContaining("cluster.tier2 is missing");
    }

    @Test
    void rejectsUnknownValues() {
        assertThatThrownBy(() -> template().set("server.dsik", "20Gi").call()).hasMessageContaining("dsik");
    }

    /** Verifies that the manifest validation used by the other tests is effective. */
    @Test
    void detectsUnknownManifestFields() {
        String manifests = template().call();
        assertThat(manifests).contains("readinessProbe:");
        assertThatThrownBy(() -> manifests(manifests.replace("readinessProbe:", "readynessProbe:")))
                .hasMessageContaining("readynessProbe");
    }

    /** Writes the manifest that docker/test runs. */
    @Test
    void writesStandaloneManifest() throws IOException {
        Files.writeString(Path.of("target", "server.yaml"), template().call());
    }

    private TemplateCommand template() {
        return chart.template().withName("streams").withNamespace("plant").withKubeVersion(KUBERNETES_VERSION);
    }

    private TemplateCommand cluster() {
        return template().set("cluster.enabled", true).set("cluster.tier2", "s3://bucket/streams");
    }

    private List<V1StatefulSet> statefulSets(String image, String zooKeeperImage, String bookieImage) {
        TemplateCommand template = cluster()
                .set("image", image)
                .set("cluster.zookeeper.image", zooKeeperImage)
                .set("cluster.bookies.image", bookieImage);
        return ofKind(manifests(template), V1StatefulSet.class);
    }

    private static List<String> changedStatefulSetNames(List<V1StatefulSet> before, List<V1StatefulSet> after) {
        return after.stream()
                .filter(component -> !before.contains(component))
                .map(component -> component.getMetadata().getName())
                .toList();
    }

    private static List<Object> manifests(TemplateCommand template) {
        return manifests(template.call());
    }

    private static List<Object> manifests(String text) {
        List<Object> manifests = new ArrayList<>();
        for (Object document : new Yaml().loadAll(text)) {
            if (document != null) {
                JsonElement tree = JSON.getGson().toJsonTree(document);
                String kind = ((JsonObject) tree).get("kind").getAsString();
                assertThat(KINDS).containsKey(kind);
                manifests.add(JSON.getGson().fromJson(tree, KINDS.get(kind)));
            }
        }
        return manifests;
    }

    private static <T> List<T> ofKind(List<Object> manifests, Class<T> kind) {
        return manifests.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    private static String arguments(V1StatefulSet pods) {
        return String.join(" ", container(pods).getArgs());
    }

    private static V1Container container(V1StatefulSet pods) {
        return pods.getSpec().getTemplate().getSpec().getContainers().get(0);
    }
}
