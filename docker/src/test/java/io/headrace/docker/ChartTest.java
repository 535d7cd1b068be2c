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
import io.kubernetes.client.openapi.models.V1ClusterRole;
import io.kubernetes.client.openapi.models.V1ClusterRoleBinding;
import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1EnvVar;
import io.kubernetes.client.openapi.models.V1HTTPIngressPath;
import io.kubernetes.client.openapi.models.V1Ingress;
import io.kubernetes.client.openapi.models.V1Job;
import io.kubernetes.client.openapi.models.V1PodDisruptionBudget;
import io.kubernetes.client.openapi.models.V1PodSpec;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1ServiceAccount;
import io.kubernetes.client.openapi.models.V1ServicePort;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import io.kubernetes.client.openapi.models.V1Volume;
import io.kubernetes.client.openapi.models.V1VolumeMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Renders the Helm chart and validates the manifests against the Kubernetes API model. */
final class ChartTest {
    private static final Map<String, Class<?>> KINDS = Map.of(
            "StatefulSet",
            V1StatefulSet.class,
            "Service",
            V1Service.class,
            "ConfigMap",
            V1ConfigMap.class,
            "Ingress",
            V1Ingress.class,
            "Job",
            V1Job.class,
            "ServiceAccount",
            V1ServiceAccount.class,
            "ClusterRole",
            V1ClusterRole.class,
            "ClusterRoleBinding",
            V1ClusterRoleBinding.class,
            "PodDisruptionBudget",
            V1PodDisruptionBudget.class);

    private static final String KUBERNETES_VERSION = "1.30.0";

    private Helm chart = new Helm(Path.of("chart"));

    @TempDir
    Path directory;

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

    @Test
    void knowsEverySetting() throws IOException {
        assertThat(Files.readAllLines(Path.of("chart", "settings.txt")))
                .as("docker/chart/settings.txt")
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(Path.of("../server/conf/headrace.properties")).stream()
                                .filter(line -> line.matches("#[a-z0-9-]+=.*"))
                                .map(line -> line.substring(1, line.indexOf('=')))
                                .toList());
    }

    @Test
    void passesSettingsAsWritten() throws IOException {
        TemplateCommand template = withValues(
                template(),
                "settings: {security: on, journal-mib: 2000000, scrub-rate-mib: 0, http-origins: 'https://a,https://b'}");
        assertThat(environment(container(component(template, "streams"))))
                .contains(
                        "HEADRACE_SECURITY=on",
                        "HEADRACE_JOURNAL_MIB=2000000",
                        "HEADRACE_SCRUB_RATE_MIB=0",
                        "HEADRACE_HTTP_ORIGINS=https://a,https://b");
    }

    @Test
    void rejectsSettingsThatCannotWork() {
        assertThatThrownBy(template().set("settings.cache-mb", 64)::call)
                .hasMessageContaining("unknown setting \"cache-mb\"");
        assertThatThrownBy(cluster().set("settings.tier2", "none")::call).hasMessageContaining("use cluster.tier2");
        assertThatThrownBy(template().set("settings.oidc-rules", "/etc/headrace/rules")::call)
                .hasMessageContaining("add \"rules\" to files");
    }

    @Test
    void replacesOnlyPodsWhoseSettingsOrFilesChange() {
        List<V1StatefulSet> before = statefulSets(cluster().set("files.rules", "a"));
        assertThat(changedStatefulSetNames(before, statefulSets(cluster().set("files.rules", "b"))))
                .containsExactly("streams-node");
        before = statefulSets(cluster());
        assertThat(changedStatefulSetNames(before, statefulSets(cluster().set("settings.log-level", "debug"))))
                .containsExactly("streams-node");
        assertThat(changedStatefulSetNames(
                        before, statefulSets(cluster().set("cluster.bookies.settings.bookie-timeout", "1min"))))
                .containsExactly("streams-bookie");
    }

    @Test
    void mountsFilesOfDocumentedHdfsExampleOnNodes() throws IOException {
        String example = Files.readString(Path.of("../docs/operations/kubernetes.md"))
                .replaceFirst("(?s).*?```yaml(.*?)```.*", "$1");
        TemplateCommand template =
                withValues(template().set("cluster.enabled", true), example + "files: {krb5.conf: text}");
        V1Container node = container(component(template, "streams-node"));
        assertThat(node.getVolumeMounts())
                .extracting(V1VolumeMount::getMountPath)
                .contains("/etc/headrace", "/kerberos");
        assertThat(environment(node)).contains("HEADRACE_JAVA_OPTS=-Djava.security.krb5.conf=/etc/headrace/krb5.conf");
        assertThat(pod(component(template, "streams-node")).getVolumes())
                .extracting(V1Volume::getName)
                .contains("files", "kerberos");
        assertThat(component(template, "streams-bookie")).isEqualTo(component(cluster(), "streams-bookie"));
    }

    @Test
    void appliesPodValuesUnlessComponentReplacesThem() throws IOException {
        TemplateCommand template = withValues(cluster(), """
                imagePullSecrets: [{name: registry}]
                nodeSelector: {pool: streams}
                tolerations: [{operator: Exists}]
                affinity: {podAntiAffinity: {}}
                topologySpreadConstraints: [{maxSkew: 2, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]
                priorityClassName: high
                podLabels: {team: data, app: ignored}
                podAnnotations: {scrape: "true"}
                cluster: {bookies: {nodeSelector: {disk: ssd}}}
                """);
        assertThat(statefulSets(template)).allSatisfy(component -> {
            V1PodSpec pod = pod(component);
            assertThat(pod.getImagePullSecrets()).hasSize(1);
            assertThat(pod.getTolerations()).hasSize(1);
            assertThat(pod.getAffinity().getPodAntiAffinity()).isNotNull();
            assertThat(pod.getPriorityClassName()).isEqualTo("high");
            assertThat(pod.getNodeSelector())
                    .containsOnlyKeys(component.getMetadata().getName().endsWith("bookie") ? "disk" : "pool");
            assertThat(pod.getTopologySpreadConstraints())
                    .extracting(spread -> spread.getLabelSelector())
                    .containsExactly(component.getSpec().getSelector());
            var metadata = component.getSpec().getTemplate().getMetadata();
            assertThat(metadata.getLabels()).containsEntry("team", "data").containsEntry("app", "streams");
            assertThat(metadata.getAnnotations()).containsOnlyKeys("scrape");
        });
    }

    @Test
    void givesZonesToBookiesAndNodes() {
        TemplateCommand lookup = cluster().set("cluster.zoneLabel", "rack").set("serviceAccount", "s3");
        for (String name : List.of("streams-bookie", "streams-node")) {
            assertThat(container(component(cluster(), name)).getEnv())
                    .extracting(V1EnvVar::getName)
                    .contains("HEADRACE_ZONE");
            assertThat(environment(container(component(cluster().set("cluster.racks", "streams-bookie-0=a"), name))))
                    .contains("HEADRACE_ZONE=streams-bookie-0=a");
            V1PodSpec pod = pod(component(lookup, name));
            assertThat(pod.getInitContainers().get(0).getArgs()).endsWith("rack", "/tmp/zone.properties");
            assertThat(environment(pod.getContainers().get(0)))
                    .contains("HEADRACE_CONFIG=/tmp/zone.properties")
                    .noneMatch(variable -> variable.startsWith("HEADRACE_ZONE="));
            assertThat(ofKind(manifests(lookup), V1ClusterRoleBinding.class)
                            .get(0)
                            .getSubjects())
                    .anyMatch(account -> account.getName().equals(pod.getServiceAccountName()));
        }
        assertThat(ofKind(manifests(cluster()), V1ClusterRole.class)).isEmpty();
    }

    @Test
    void exposesOnlyDataApiThroughIngress() throws IOException {
        assertThat(ofKind(manifests(cluster()), V1Ingress.class)).isEmpty();
        List<Object> manifests =
                manifests(withValues(ingress(), "ingress: {streams: [shop/orders], tables: [shop/prices]}"));
        assertThat(ofKind(manifests, V1Ingress.class)
                        .get(0)
                        .getSpec()
                        .getRules()
                        .get(0)
                        .getHttp()
                        .getPaths())
                .allMatch(path -> path.getPathType().equals("Exact"))
                .extracting(V1HTTPIngressPath::getPath)
                .containsExactlyInAnyOrder(
                        "/v1/socket",
                        "/v1/client.js",
                        "/v1/scopes/shop/streams/orders/events",
                        "/v1/scopes/shop/kvtables/prices/entry",
                        "/v1/scopes/shop/kvtables/prices/entries");
        assertThatThrownBy(ingress().set("ingress.eventsPath", "/")::call).hasMessageContaining("eventsPath");
    }

    @Test
    void deniesPasswordsThroughIngressByDefault() {
        assertThat(ingress().call()).containsOnlyOnce("HEADRACE_HTTP_PROXY_PASSWORDS, value: deny");
        assertThat(ingress().set("settings.http-proxy-passwords", "allow").call())
                .doesNotContain("value: deny");
    }

    @Test
    void rejectsIngressWithoutAuthentication() throws IOException {
        assertThatThrownBy(ingress().set("settings.security", "tls")::call)
                .hasMessageContaining("requires authentication");
        assertThatThrownBy(withValues(ingress(), "extraEnv: [{name: HEADRACE_SECURITY, value: open}]")::call)
                .hasMessageContaining("must not set HEADRACE_SECURITY");
    }

    @Test
    void rendersGuardsThatNeedNoLookup() throws IOException {
        renderHooksAsManifests();
        List<Object> manifests = manifests(cluster()
                .set("cluster.bookies.count", 4)
                .set("settings.cache-mib", 64)
                .set("nodeSelector.pool", "a"));
        assertThat(ofKind(manifests, V1Job.class))
                .extracting(job -> job.getSpec().getTemplate().getSpec())
                .allMatch(pod -> pod.getNodeSelector().containsKey("pool"))
                .extracting(pod -> String.join(" ", pod.getContainers().get(0).getArgs()))
                .contains("config --check")
                .anyMatch(command -> command.startsWith("kubernetes check-update --release streams --bookie-count 4"));
        assertThat(ofKind(manifests, V1ConfigMap.class))
                .extracting(V1ConfigMap::getImmutable)
                .containsExactly(true);
        assertThat(ofKind(manifests(cluster().set("checks", false)), V1Job.class))
                .isEmpty();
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
        return statefulSets(template);
    }

    private static List<V1StatefulSet> statefulSets(TemplateCommand template) {
        return ofKind(manifests(template), V1StatefulSet.class);
    }

    private static V1StatefulSet component(TemplateCommand template, String name) {
        return statefulSets(template).stream()
                .filter(component -> component.getMetadata().getName().equals(name))
                .findAny()
                .orElseThrow();
    }

    private TemplateCommand ingress() {
        return template().set("ingress.enabled", true).set("ingress.host", "events.example");
    }

    private TemplateCommand withValues(TemplateCommand template, String yaml) throws IOException {
        return template.withValuesFile(Files.writeString(Files.createTempFile(directory, "values", ".yaml"), yaml));
    }

    /** Switches to a copy of the chart without hook annotations, because the Java binding omits hooks from its output. */
    private void renderHooksAsManifests() throws IOException {
        Files.createDirectories(directory.resolve("chart/templates"));
        try (Stream<Path> files = Files.walk(Path.of("chart"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.writeString(
                        directory.resolve(file), Files.readString(file).replace("helm.sh/hook", "hook"));
            }
        }
        chart = new Helm(directory.resolve("chart"));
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
        return pod(pods).getContainers().get(0);
    }

    private static V1PodSpec pod(V1StatefulSet pods) {
        return pods.getSpec().getTemplate().getSpec();
    }

    private static List<String> environment(V1Container container) {
        return container.getEnv().stream()
                .map(variable -> variable.getName() + "=" + variable.getValue())
                .toList();
    }
}
