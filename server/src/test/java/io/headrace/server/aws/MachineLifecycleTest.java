/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MachineLifecycleTest {

    private static final NodeHealth READY = new NodeHealth(true, List.of(), 0, 700);
    private static final NodeHealth NOT_READY = new NodeHealth(false, List.of(), 0, 700);
    private static final String START_NODE = "systemctl start headrace-server.service";

    private final FakeAccount account = new FakeAccount();

    @TempDir
    Path directory;

    @BeforeEach
    void storeSecrets() {
        account.secrets.put(FakeAccount.PREFIX + "/accounts", "");
        account.secrets.put(
                FakeAccount.PREFIX + "/machine",
                JsonObject.of("authority.pem", "", "cluster.pem", "", "signing-keys", "")
                        .encode());
    }

    @ParameterizedTest
    @CsvSource({"0, '', 0", "2, '', 1", "2, Input/output error, 0", "4, '', 0"})
    void formatsOnlyBlankVolume(int exitCode, String errors, int formats) throws Exception {
        account.programs.put("blkid", command -> new ProgramRunner.Result(exitCode, "", errors));

        started("one");

        assertThat(account.commandsWith("mkfs")).hasSize(formats);
    }

    @Test
    void trustsOnlyLoadBalancerSubnetsAndDeniesPasswordsThere() throws Exception {
        assertThat(launch("one").settings().get(Settings.HTTP_PROXIES)).isEmpty();
        account.respond(
                "describe-subnets", "{'Subnets': [{'CidrBlock': '10.0.8.0/24'}, {'CidrBlock': '10.0.9.0/24'}]}");
        Settings settings = launch("one", "PublicSubnets=a2,b2").settings();
        assertThat(account.requestsOf("describe-subnets").get(0).getJsonArray("SubnetIds"))
                .containsExactly("a2", "b2");
        assertThat(settings.get(Settings.HTTP_PROXIES))
                .anyMatch(network -> network.matches(new InetSocketAddress("10.0.9.7", 0)))
                .noneMatch(network -> network.matches(new InetSocketAddress("10.0.1.7", 0)));
        assertThat(settings.get(Settings.HTTP_PROXY_PASSWORDS)).isEqualTo(Settings.ProxyPasswords.DENY);
        assertThat(launch("one", "PublicSubnets=a2,b2", "Settings=http-proxy-passwords=allow")
                        .settings()
                        .get(Settings.HTTP_PROXY_PASSWORDS))
                .isEqualTo(Settings.ProxyPasswords.ALLOW);
    }

    @Test
    void waitsUntilPredecessorReleasesVolume() throws Exception {
        MachineLifecycle machine = launch("one");
        account.respond(
                "describe-volumes",
                "{'Volumes': [{'VolumeId': 'vol-1', 'State': 'in-use', 'Attachments': [{'InstanceId': 'i-0'}]}]}");
        assertThatThrownBy(machine::start).hasMessage("waiting for i-0 to release vol-1");
        assertThat(account.commands).doesNotContain("aws attach-volume", "aws signal-resource", START_NODE);

        account.respond("describe-volumes", "{'Volumes': [{'VolumeId': 'vol-1', 'State': 'available'}]}");
        machine.start();
        assertThat(account.commands)
                .containsSubsequence("aws attach-volume", "aws attach-network-interface", START_NODE);
    }

    @Test
    void signalsFailureForLostVolumeButNotForUnavailableApi() throws Exception {
        MachineLifecycle machine = launch("one");
        account.operations.put("describe-volumes", request -> FakeAccount.error("RequestLimitExceeded"));
        assertThatThrownBy(machine::start).hasMessageContaining("RequestLimitExceeded");
        assertThat(signals()).isEmpty();

        account.respond("describe-volumes", "{'Volumes': [{'VolumeId': 'vol-1', 'State': 'error'}]}");
        assertThatThrownBy(machine::start).hasMessageContaining("has failed or been deleted");
        assertThat(signals()).containsExactly("FAILURE");
    }

    @Test
    void startsNodesOnlyAfterFirstMachineHasRebuilt() throws Exception {
        InstanceLayout layout = FakeAccount.launch(directory, "AcceptDataLoss=yes");
        MachineLifecycle second =
                new MachineLifecycle(FakeAccount.machine("two"), layout, account, settings -> account, account.out);
        assertThatThrownBy(second::start).hasMessageContaining("waiting for machine one");
        Path unit = layout.root().resolve("etc/systemd/system/headrace-server.service");
        assertThat(unit).content().contains("--roles zookeeper,bookie");

        started("one", "AcceptDataLoss=yes");
        account.isInitialized = true;
        second.start();

        assertThat(account.commandsWith("--apply")).hasSize(1);
        assertThat(unit).content().doesNotContain("--roles");
        assertThat(account.commands)
                .containsSubsequence("systemctl stop headrace-server.service", START_NODE)
                .endsWith(START_NODE);
    }

    @ParameterizedTest
    @CsvSource({"two, snap-1, false", "three, snap-1, true", "two, '', true"})
    void renamesZooKeeperServerOnlyOnItsOwnRestoredVolume(String name, String snapshots, boolean keepsAddress)
            throws Exception {
        InstanceLayout layout = FakeAccount.launch(directory, "Snapshots=" + snapshots);
        Path member = layout.volume().resolve("zookeeper/member");
        InstanceLayout.write(member, "server 2=two.old.internal:2888:3888\n");

        new MachineLifecycle(FakeAccount.machine(name), layout, account, settings -> account, account.out).start();

        assertThat(Files.exists(member)).isEqualTo(keepsAddress);
    }

    @Test
    void doesNotRebuildAfterStackCreation() throws Exception {
        account.statuses.put("Streams", "CREATE_COMPLETE");

        started("one", "AcceptDataLoss=yes");

        assertThat(account.commandsWith("rebuild")).isEmpty();
    }

    @Test
    void signalsSuccessOnlyWhenNextMachineMayStop() throws Exception {
        MachineLifecycle machine = started("one");
        assertThatThrownBy(() -> machine.signalReadiness(() -> NOT_READY)).hasMessageContaining("become ready");
        account.obstacles = List.of("a bookie is still verifying");
        assertThatThrownBy(() -> machine.signalReadiness(() -> READY)).hasMessageContaining("still verifying");
        assertThat(signals()).isEmpty();

        account.obstacles = List.of();
        machine.signalReadiness(() -> READY);
        assertThat(signals()).containsExactly("SUCCESS");
    }

    @Test
    void failsUpdateIfNodeKeepsExiting() throws Exception {
        MachineLifecycle machine = started("one");
        account.statuses.put("Streams", "UPDATE_IN_PROGRESS");
        account.programs.put("systemctl", command -> FakeAccount.ok("10"));

        assertThatThrownBy(() -> machine.signalReadiness(() -> NOT_READY)).isInstanceOf(IOException.class);

        assertThat(signals()).containsExactly("FAILURE");
    }

    @Test
    void returnsToPreviousReleaseSoThatRollbackCanStopTheOthers() throws Exception {
        StackParameters previous =
                FakeAccount.launch(directory, "ReleaseSha256=111").readParameters();
        account.operations.put(
                "get-parameter",
                request -> FakeAccount.ok(JsonObject.of("Parameter", JsonObject.of("Value", previous.format()))));
        InstanceLayout layout = FakeAccount.launch(directory, "ReleaseSha256=222");
        Path script = layout.root().resolve("opt/headrace/install");
        InstanceLayout.write(script, "download 222");
        MachineLifecycle machine =
                new MachineLifecycle(FakeAccount.machine("two"), layout, account, settings -> account, account.out);
        machine.start();
        account.statuses.put("Streams", "UPDATE_ROLLBACK_IN_PROGRESS");

        assertThatThrownBy(() -> machine.signalReadiness(() -> NOT_READY)).isInstanceOf(IOException.class);

        assertThat(layout.readParameters()).isEqualTo(previous);
        assertThat(script).hasContent("download 111");
        assertThat(account.commands).endsWith("unlock", "systemctl restart --no-block headrace-agent.service");
    }

    @Test
    void stopsOnlyWhenSafeAndNoOtherMachineIsStopping() throws Exception {
        MachineLifecycle machine = started("one");
        account.statuses.put("Streams", "UPDATE_ROLLBACK_IN_PROGRESS");
        account.obstacles = List.of("no quorum");
        assertThatThrownBy(machine::stop).hasMessageContaining("no quorum");
        account.obstacles = List.of();
        account.isLocked = true;
        assertThatThrownBy(machine::stop).hasMessageContaining("another machine");
        assertThat(account.commandsWith("systemctl stop")).isEmpty();

        account.isLocked = false;
        machine.stop();
        assertThat(account.commands).endsWith("lock", "systemctl stop headrace-server.service", "unlock");
    }

    @ParameterizedTest
    @CsvSource({"DELETE_IN_PROGRESS, false", "ROLLBACK_IN_PROGRESS, false", "UPDATE_IN_PROGRESS, true"})
    void stopsDespiteObstaclesIfOutageIsIntended(String status, boolean isForced) throws Exception {
        MachineLifecycle machine = started("one");
        account.statuses.put("Streams", status);
        account.isForced = isForced;
        account.obstacles = List.of("no quorum");

        machine.stop();

        assertThat(account.commandsWith("systemctl stop")).hasSize(1);
    }

    @Test
    void restoresReplicasOfRemovedMachineButNotOfReplacedInstance() throws Exception {
        started("one-1").stop();
        MachineLifecycle machine = started("one-1");
        account.statuses.put("own", "DELETE_IN_PROGRESS");
        account.bookies = List.of("one-1.streams.internal");
        assertThatThrownBy(machine::stop).hasMessageContaining("registration");
        assertThat(account.commandsWith("cluster recover")).isEmpty();

        account.bookies = List.of();
        machine.stop();
        assertThat(account.commandsWith("cluster recover")).hasSize(1);
        assertThat(machine.settings().get(Settings.MEMBER_ID)).contains(0);
    }

    private MachineLifecycle launch(String name, String... parameters) throws Exception {
        return new MachineLifecycle(
                FakeAccount.machine(name),
                FakeAccount.launch(directory, parameters),
                account,
                settings -> account,
                account.out);
    }

    private MachineLifecycle started(String name, String... parameters) throws Exception {
        MachineLifecycle machine = launch(name, parameters);
        machine.start();
        return machine;
    }

    private List<String> signals() {
        return account.requestsOf("signal-resource").stream()
                .map(request -> request.getString("Status"))
                .toList();
    }
}
