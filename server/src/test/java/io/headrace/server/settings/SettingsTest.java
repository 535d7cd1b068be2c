/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SettingsTest {
    private static final Setting<Integer> PORT = Settings.CONTROLLER_PORT;

    @TempDir
    Path directory;

    @Test
    void parsesAllDefaults() {
        Settings settings = Settings.resolve(Map.of(), Map.of(), null);
        for (Setting<?> setting : Settings.ALL) {
            assertThat(settings.get(setting)).as(setting.name()).isNotNull();
            assertThat(settings.isDefault(setting)).isTrue();
        }
        assertThat(settings.get(Settings.HOST).isLoopbackAddress()).isTrue();
        assertThat(settings.get(Settings.DATA)).isAbsolute();
    }

    /** Browsers block these ports above 1023 (https://fetch.spec.whatwg.org/#port-blocking). */
    @Test
    void defaultsToHttpPortThatBrowsersAllow() {
        assertThat(Settings.resolve(Map.of(), Map.of(), null).get(Settings.HTTP_PORT))
                .isNotIn(
                        1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669,
                        6679, 6697, 10_080);
    }

    @Test
    void defaultsZoneToRackOfAdvertisedHost() {
        Map<String, String> shared = Map.of("HEADRACE_ZONE", "m1=a,m2=east/b");
        HostZones zones = Settings.resolve(Map.of(), shared, null).get(Settings.ZONE);
        assertThat(zones.of("m2")).contains("east/b");
        assertThat(zones.of("m3")).isEmpty();
        assertThat(Settings.resolve(Map.of("zone", "c"), shared, null)
                        .get(Settings.ZONE)
                        .of("m2"))
                .contains("c");
    }

    @Test
    void namesReplacementOfRemovedSetting(@TempDir Path temporary) throws IOException {
        assertRejected(
                Map.of(),
                Files.writeString(temporary.resolve("old"), "bookie-racks=m1=a"),
                "has been removed",
                "--zone");
        assertThatExceptionOfType(SettingsException.class)
                .isThrownBy(() -> Settings.resolve(Map.of(), Map.of("HEADRACE_BOOKIE_RACKS", "m1=a"), null))
                .withMessageContainingAll("HEADRACE_BOOKIE_RACKS", "HEADRACE_ZONE");
        assertThat(Settings.resolve(Map.of(), Map.of("HEADRACE_BOOKIE_RACKS", ""), null)
                        .isDefault(Settings.ZONE))
                .isTrue();
    }

    @Test
    void usesUniqueVariableNames() {
        Set<String> seen = new HashSet<>(Set.of(EnvVariables.CONFIG, EnvVariables.JAVA_OPTS));
        for (Setting<?> setting : Settings.ALL) {
            assertThat(seen.add(setting.variable())).as(setting.variable()).isTrue();
        }
    }

    @Test
    void prefersCommandLineThenEnvironmentThenFile() throws IOException {
        Path file = file("controller-port=1\n");
        Map<String, String> variable = Map.of("HEADRACE_CONTROLLER_PORT", "2");
        Map<String, String> option = Map.of("controller-port", "3");
        assertThat(Settings.resolve(Map.of(), Map.of(), null).get(PORT)).isEqualTo(9090);
        assertThat(Settings.resolve(Map.of(), Map.of(), file).get(PORT)).isEqualTo(1);
        assertThat(Settings.resolve(Map.of(), variable, file).get(PORT)).isEqualTo(2);
        Settings settings = Settings.resolve(option, variable, file);
        assertThat(settings.get(PORT)).isEqualTo(3);
        assertThat(settings.isDefault(PORT)).isFalse();
    }

    @Test
    void readsConfigFilePathFromEnvironment() throws IOException {
        Map<String, String> variable =
                Map.of(EnvVariables.CONFIG, file("controller-port=7").toString());
        assertThat(Settings.resolve(Map.of(), variable, null).get(PORT)).isEqualTo(7);
    }

    /** Kubernetes injects variables named after services, such as headrace and headrace-controller. */
    @Test
    void ignoresKubernetesServiceVariables() {
        Map<String, String> variables = Map.of(
                "HEADRACE_PORT", "tcp://10.0.0.1:80",
                "HEADRACE_SERVICE_HOST", "x",
                "HEADRACE_CONTROLLER_PORT", "tcp://10.0.0.2:9090");
        assertThat(Settings.resolve(Map.of(), variables, null).get(PORT)).isEqualTo(9090);
        assertThatExceptionOfType(SettingsException.class)
                .isThrownBy(() -> Settings.resolve(Map.of(), Map.of("HEADRACE_TIER2", "tcp://10.0.0.3:9000"), null))
                .withMessageContaining("HEADRACE_TIER2");
    }

    @Test
    void warnsAboutUnknownVariableWithSuggestion() {
        Map<String, String> environment = new HashMap<>(Map.of(
                "HEADRACE_CONTROLER_PORT", "1",
                "HEADRACE_HOME", "/opt/headrace",
                "OTHER_CONTROLER_PORT", "1"));
        assertThat(warnings(environment))
                .satisfiesExactly(
                        first -> assertThat(first)
                                .contains(
                                        "HEADRACE_CONTROLER_PORT is ignored", "did you mean HEADRACE_CONTROLLER_PORT?"),
                        second -> assertThat(second).contains("HEADRACE_HOME is ignored", "headrace config"));
    }

    /** Simulates the Kubernetes services headrace and headrace-http, each with a named port. */
    @Test
    void doesNotWarnAboutKnownOrKubernetesVariables() {
        Map<String, String> environment = new HashMap<>();
        for (String name :
                List.of("HEADRACE_JAVA_OPTS", "HEADRACE_CONFIG", "HEADRACE_CONTROLLER", "HEADRACE_PROGRESS")) {
            environment.put(name, "");
        }
        for (String service : List.of("HEADRACE_", "HEADRACE_HTTP_")) {
            environment.put(service + "SERVICE_HOST", "10.0.0.1");
            environment.put(service + "SERVICE_PORT", "10081");
            environment.put(service + "SERVICE_PORT_HTTP", "10081");
            environment.put(service + "PORT", "tcp://10.0.0.1:10081");
            environment.put(service + "PORT_10081_TCP", "tcp://10.0.0.1:10081");
            environment.put(service + "PORT_10081_TCP_PROTO", "tcp");
            environment.put(service + "PORT_10081_TCP_PORT", "10081");
            environment.put(service + "PORT_10081_TCP_ADDR", "10.0.0.1");
        }
        assertThat(warnings(environment)).isEmpty();
        assertThat(warnings(Map.of("HEADRACE_PORT", "9090"))).hasSize(1);
    }

    private static List<String> warnings(Map<String, String> environment) {
        return Settings.resolve(Map.of(), environment, null).warnings();
    }

    @Test
    void rejectsUnknownSettingWithSuggestion() throws IOException {
        assertRejected(
                Map.of(),
                file("controler-port=1"),
                "unknown setting \"controler-port\"",
                "did you mean \"controller-port\"?");
        assertRejected(Map.of(), file("zzzzzz=1"), "unknown setting \"zzzzzz\"", "valid settings are data, host");
    }

    @Test
    void reportsOriginAndAllowedValuesForInvalidValue() throws IOException {
        assertRejected(Map.of("controller-port", "x"), null, "\"x\"", "--controller-port", "from 0 to 65535");
        assertRejected(Map.of("controller-port", "65536"), null, "from 0 to 65535");
        assertRejected(Map.of("controller-port", "-1"), null, "from 0 to 65535");
        assertRejected(Map.of("data", ""), null, "data: ");
        assertRejected(Map.of("security", "none"), null, "loopback or open");
        assertRejected(Map.of("tier2", "ftp://x"), null, "file:, hdfs:, s3:");
        assertRejected(Map.of("tier2", "file:// bad"), null, "file:, hdfs:, s3:");
        assertRejected(Map.of("tier2", "/plain/path"), null, "file:, hdfs:, s3:");
        assertRejected(Map.of("tier2", "nothing"), null, "s3:, or empty");
        assertRejected(Map.of("tier2", "none"), null, "none is no longer supported; omit the setting");
        assertRejected(Map.of("node", "a/b"), null, "up to 64 letters");
        Path file = file("segments-partitions=0");
        assertRejected(Map.of(), file, "segments-partitions", "from 1 to 1024", file.toString());
    }

    @Test
    void requiresDurationUnits() {
        assertThat(Settings.WATERMARK_PERIOD.defaultText()).isEqualTo("10s");
        assertThat(Settings.RETENTION_CHECK_INTERVAL.defaultText()).isEqualTo("30min");
        assertThat(Settings.RETENTION_CHECK_INTERVAL.allowed()).startsWith("a duration from 1s to 24h, ");
        for (String text : List.of("90s", "90000ms")) {
            Settings settings = Settings.resolve(Map.of("watermark-period", text), Map.of(), null);
            assertThat(settings.get(Settings.WATERMARK_PERIOD)).isEqualTo(Duration.ofSeconds(90));
        }
        for (String text : List.of("", "90", "s", "-1s", "1.5s", "1m", "1 h", "999ms", "61min", "9999999999s")) {
            assertRejected(Map.of("watermark-period", text), null, "\"" + text + "\"", "a duration from 1s to 1h");
        }
    }

    @Test
    void parsesHostToRackMapping() {
        Settings settings = Settings.resolve(Map.of("zone", "10.0.0.1=a, b.test=east/b"), Map.of(), null);
        assertThat(settings.get(Settings.ZONE).byHost()).isEqualTo(Map.of("10.0.0.1", "a", "b.test", "east/b"));
        for (String text : List.of("a,b", "=b", "a=", "a=b/c/d", "a=b,", "a=b;c=d")) {
            assertRejected(Map.of("zone", text), null, "10.0.0.1=east/a");
        }
    }

    @Test
    void rejectsMissingOrMalformedFile() throws IOException {
        assertRejected(Map.of(), directory.resolve("absent"), "does not exist");
        assertRejected(Map.of(), file("data=\\u00zz"), "cannot be read");
    }

    @Test
    void trimsWhitespaceFromValues() throws IOException {
        Settings settings = Settings.resolve(Map.of(), Map.of(), file("security = open  \ntier2 = file:///x \n"));
        assertThat(settings.get(Settings.SECURITY)).isEqualTo(Settings.Security.OPEN);
        assertThat(settings.get(Settings.TIER2)).contains(URI.create("file:///x"));
    }

    @Test
    void matchesCommittedSampleFile() throws IOException {
        assertThat(Files.readString(Path.of("conf", "headrace.properties")))
                .as("run: ./headrace config > server/conf/headrace.properties")
                .isEqualTo(SampleConfigFile.text());
    }

    @Test
    void generatesValidSampleFileWithDefaults() throws IOException {
        String active = SampleConfigFile.text().replaceAll("(?m)^#([a-z])", "$1");
        Properties properties = new Properties();
        properties.load(new StringReader(active));
        assertThat(properties).hasSize(Settings.ALL.size());
        for (Setting<?> setting : Settings.ALL) {
            assertThat(properties.getProperty(setting.name())).isEqualTo(setting.defaultText());
        }
        Settings.resolve(Map.of(), Map.of(), file(active));
        assertThat(SampleConfigFile.text().lines())
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(102));
    }

    @Test
    void computesEditDistance() {
        assertThat(NameSuggester.distance("kitten", "sitting")).isEqualTo(3);
        assertThat(NameSuggester.distance("", "abc")).isEqualTo(3);
        assertThat(NameSuggester.distance("same", "same")).isZero();
    }

    private Path file(String text) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "headrace", ".properties"), text);
    }

    private static void assertRejected(Map<String, String> commandLine, @Nullable Path file, String... parts) {
        assertThatExceptionOfType(SettingsException.class)
                .isThrownBy(() -> Settings.resolve(commandLine, Map.of(), file))
                .satisfies(e -> assertThat(e.getMessage()).contains(parts));
    }
}
