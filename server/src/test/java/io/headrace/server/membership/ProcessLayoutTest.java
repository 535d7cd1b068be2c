/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.server.settings.Settings;
import io.headrace.server.settings.Settings.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProcessLayoutTest {
    /** Only the second address is local; the others are reserved for documentation. */
    private static final String MEMBERS = "192.0.2.1,127.0.0.1,192.0.2.3";

    private static final String LOCAL_MEMBERS = "127.0.0.1:1:2:3,127.0.0.1:4:5:6,127.0.0.1:7:8:9";

    @TempDir
    Path data;

    private ProcessLayout layout(String... settings) {
        Map<String, String> options = new HashMap<>(Map.of("data", data.toString()));
        for (int i = 0; i < settings.length; i += 2) {
            options.put(settings[i], settings[i + 1]);
        }
        return ProcessLayout.of(Settings.resolve(options, Map.of(), null));
    }

    private void markUsed(Path directory, Role role) throws IOException {
        Files.createFile(Files.createDirectories(directory).resolve(ProcessLayout.marker(role)));
    }

    @Test
    void givesMemberAllRolesAndItsName() {
        ProcessLayout layout = layout("members", "localhost");
        assertThat(layout.roles()).containsExactly(Role.values());
        assertThat(layout.settings().zooKeeper()).contains("localhost:2181");
        assertThat(layout.nodeSettings().get(Settings.ADVERTISED_HOST)).contains("localhost");
        assertThat(layout.nodeSettings().get(Settings.NODE)).contains("localhost");
        assertThat(layout.nodeSettings().get(Settings.DATA)).isEqualTo(data.resolve("node"));
    }

    @Test
    void keepsNameOfExistingNode() throws IOException {
        markUsed(data.resolve("node"), Role.NODE);
        assertThat(layout("members", "localhost").nodeSettings().get(Settings.NODE))
                .isEmpty();
    }

    @Test
    void findsMemberByAdvertisedNameOrAddress() {
        assertThat(layout("members", "192.0.2.1,192.0.2.2,192.0.2.3", "advertised-host", "192.0.2.3")
                        .memberId())
                .isEqualTo(3);
        assertThat(layout("members", "127.0.0.1,127.0.0.2,127.0.0.3", "host", "127.0.0.2")
                        .memberId())
                .isEqualTo(2);
    }

    @Test
    void runsNoZooKeeperOnUnlistedMachineOrWithExistingEnsemble() {
        assertThat(layout("members", LOCAL_MEMBERS, "member-id", "0").roles()).containsExactly(Role.BOOKIE, Role.NODE);
        assertThat(layout("zookeeper", "zk:2181").roles()).containsExactly(Role.NODE);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "members a,b | list three or five, got 2",
                "members a,a,b | listed twice",
                "members a:1,b,c | invalid member",
                "members a:1:2:70000 | from 1 to 65535",
                "members localhost zookeeper zk:2181 | both set",
                "weight 1 | requires --members",
                "members localhost member-id 2 | has 1 entries",
                "members localhost roles store | zookeeper,bookie,node",
                "members localhost member-id 0 roles zookeeper | not in members",
                "members " + LOCAL_MEMBERS + " | select one with --member-id",
                "members " + MEMBERS + " | map it to the machine's network address"
            })
    void rejectsContradictorySettings(String settings, String message) {
        assertThatThrownBy(() -> layout(settings.split(" ", -1))).hasMessageContaining(message);
    }

    @Test
    void rejectsCloneOfMemberOnUnlistedMachine() throws IOException {
        markUsed(data.resolve("zookeeper"), Role.ZOOKEEPER);
        assertThatThrownBy(() -> layout("members", LOCAL_MEMBERS, "member-id", "0"))
                .hasMessageContaining("if it is a clone");
    }

    @Test
    void usesDirectoryOfPreviousVersionOnlyForItsRole() throws IOException {
        markUsed(data, Role.BOOKIE);
        assertThat(layout("members", "localhost", "roles", "bookie").directory(Role.BOOKIE))
                .isEqualTo(data);
        assertThatThrownBy(() -> layout("members", "localhost")).hasMessageContaining("the subdirectory bookie");
    }
}
