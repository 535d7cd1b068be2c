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

    private static final String KUBERNETES = "1.30.0";

    private final Helm chart = new Helm(Path.of("chart"));

    @Test
    void helmFindsNothingWrong() {
        LintResult result = chart.lint().strict().quiet().call();
        assertThat(result.isFailed()).as(result.getMessages().toString()).isFalse();
    }

    @Test
    void aServerIsOnePodWithItsDisk() {
        List<Object> manifests = manifests(template());
        assertThat(manifests).hasSize(3);
        V1StatefulSet server = only(manifests, V1StatefulSet.class).get(0);
        assertThat(arguments(server)).contains("--advertised-host $(POD).plant.svc");
    }

    @Test
    void aClusterHasThreeOfEachPart() {
        List<Object> manifests = manifests(cluster());
        List<V1StatefulSet> parts = only(manifests, V1StatefulSet.class);
        assertThat(parts)
                .extracting(part -> part.getMetadata().getName())
                .containsExactlyInAnyOrder("streams-zookeeper", "streams-bookie", "streams-node");
        assertThat(parts).extracting(part -> part.getSpec().getReplicas()).containsOnly(3);
        assertThat(only(manifests, V1PodDisruptionBudget.class)).hasSize(3);
    }

    /**
     * Follows the steps in docs/operations/kubernetes.md. Writes stall if a bookie and ZooKeeper are unavailable at the
     * same time.
     */
    @Test
    void anUpgradeReplacesOnePartAfterTheOther() {
        List<V1StatefulSet> before = parts("old", "", "");
        List<V1StatefulSet> first = parts("old", "new", "");
        List<V1StatefulSet> second = parts("old", "new", "new");
        List<V1StatefulSet> third = parts("new", "", "");
        assertThat(replaced(before, first)).containsExactly("streams-zookeeper");
        assertThat(replaced(first, second)).containsExactly("streams-bookie");
        assertThat(replaced(second, third)).containsExactly("streams-node");
    }

    @Test
    void clientsOutsideReachEachNodeByAName() {
        List<Object> manifests = manifests(cluster().set("outside.domain", "example.org"));
        assertThat(only(manifests, V1Service.class))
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
        assertThat(only(manifests, V1StatefulSet.class))
                .extracting(ChartTest::arguments)
                .anyMatch(arguments -> arguments.contains("--advertised-host $(POD).example.org"));
    }

    /** A pod's IP address changes when the pod is replaced, and JVMs cache the old address for 30 seconds. */
    @Test
    void eachPodHasAnAddressThatStays() {
        List<Object> manifests = manifests(cluster().set("cluster.bookies.count", 4));
        List<String> pods = only(manifests, V1StatefulSet.class).stream()
                .flatMap(part -> IntStream.range(0, part.getSpec().getReplicas())
                        .mapToObj(number -> part.getMetadata().getName() + "-" + number))
                .toList();
        assertThat(only(manifests, V1Service.class))
                .filteredOn(service -> service.getMetadata()
                        .getName()
                        .equals(service.getSpec().getSelector().get("statefulset.kubernetes.io/pod-name")))
                .extracting(service -> service.getMetadata().getName())
                .containsExactlyInAnyOrderElementsOf(pods);
    }

    @Test
    void onlyNodesGetTheSecretOfTheStorage() {
        assertThat(only(manifests(cluster().set("cluster.tier2Secret", "keys")), V1StatefulSet.class))
                .filteredOn(part -> container(part).getEnvFrom().stream()
                        .anyMatch(from -> from.getSecretRef().getName().equals("keys")))
                .extracting(part -> part.getMetadata().getName())
                .containsExactly("streams-node");
    }

    /** This allows their DNS names to be published first. */
    @Test
    void loadBalancersCanBeMadeWithoutReplacingPods() {
        List<Object> manifests =
                manifests(cluster().set("outside.domain", "example.org").set("outside.advertised", false));
        assertThat(only(manifests, V1Service.class))
                .anyMatch(service -> "LoadBalancer".equals(service.getSpec().getType()));
        assertThat(only(manifests, V1StatefulSet.class)).isEqualTo(only(manifests(cluster()), V1StatefulSet.class));
    }

    @Test
    void aNameThatIsTooLongForPodsIsRefused() {
        assertThatThrownBy(() -> cluster().withName("s".repeat(43)).call())
                .hasMessageContaining("at most 42 characters");
    }

    @Test
    void aClusterAsksForItsStorage() {
        assertThatThrownBy(() -> template().set("cluster.enabled", true).call())
                .hasMessageContaining("cluster.tier2 is missing");
    }

    @Test
    void misspeltValuesAreRefused() {
        assertThatThrownBy(() -> template().set("server.dsik", "20Gi").call()).hasMessageContaining("dsik");
    }

    /** Verifies that the manifest validation used by the other tests is effective. */
    @Test
    void misspeltFieldsAreFound() {
        String manifests = template().call();
        assertThat(manifests).contains("readinessProbe:");
        assertThatThrownBy(() -> manifests(manifests.replace("readinessProbe:", "readynessProbe:")))
                .hasMessageContaining("readynessProbe");
    }

    /** Writes the manifest that docker/test runs. */
    @Test
    void theServerIsKeptForATestThatRunsIt() throws IOException {
        Files.writeString(Path.of("target", "server.yaml"), template().call());
    }

    private TemplateCommand template() {
        return chart.template().withName("streams").withNamespace("plant").withKubeVersion(KUBERNETES);
    }

    private TemplateCommand cluster() {
        return template().set("cluster.enabled", true).set("cluster.tier2", "s3://bucket/streams");
    }

    private List<V1StatefulSet> parts(String image, String ofZooKeeper, String ofBookies) {
        TemplateCommand template = cluster()
                .set("image", image)
                .set("cluster.zookeeper.image", ofZooKeeper)
                .set("cluster.bookies.image", ofBookies);
        return only(manifests(template), V1StatefulSet.class);
    }

    private static List<String> replaced(List<V1StatefulSet> before, List<V1StatefulSet> after) {
        return after.stream()
                .filter(part -> !before.contains(part))
                .map(part -> part.getMetadata().getName())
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

    private static <T> List<T> only(List<Object> manifests, Class<T> kind) {
        return manifests.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    private static String arguments(V1StatefulSet pods) {
        return String.join(" ", container(pods).getArgs());
    }

    private static V1Container container(V1StatefulSet pods) {
        return pods.getSpec().getTemplate().getSpec().getContainers().get(0);
    }
}
