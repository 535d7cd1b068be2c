/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.pem.Pem;
import io.headrace.security.CertificateNames;
import io.headrace.server.rebuild.StorageInspector;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
final class StackPreparerTest {

    private static final String FILES = "ConfigurationPrefix=s3://uploads/1/";

    private final FakeAccount account = new FakeAccount();

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Settings=http-origin=https://a.example      | did you mean "http-origins"
            Settings=log-level=info;cache-mib=1         | cache-mib
            Settings=security=open                      | the stack determines the setting security
            Settings=advertised-store=proxy:1           | the stack determines the setting advertised-store
            Settings=tier2=s3://b                       | use the LongTermStorage
            Settings=oidc-rules=ROOT/missing            | upload it under ConfigurationPrefix
            Settings=oidc-issuer=https://a.example      | requires --oidc-keys
            Settings=bookies=3/3/2                      | needs 4 machines, but there are 3
            Settings=bookies=2/2/1                      | ack quorum of at least 2
            Subnets=a1,a2,c1                            | choose subnets in three different zones
            Zones=b,a,c                                 | set it to a,b,c
            Topology=single                             | Subnets has 3 values
            Snapshots=snap-1                            | Snapshots has 1 values
            Snapshots=snap-1,snap-2,snap-3              | contains no data to restore
            AcceptDataLoss=yes                          | contains no data to restore
            ConfigurationPrefix=s3://uploads/empty/     | contains no objects
            SecretsFrom=headrace/unknown                | headrace/unknown/authority does not exist
            """)
    void rejectsCreationWithoutWritingToTheBucket(String parameter, String reason) {
        assertThatThrownBy(() -> prepare(parameter)).hasMessageContaining(reason);
        assertThat(account.commandsWith("put-object")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Topology=single",
                "Bucket=other",
                "Zones=c,b,a",
                "Snapshots=snap-1",
                "LongTermStorage=hdfs://host/data",
                "Settings=segments-partitions=8"
            })
    void rejectsChangeThatSeparatesMachinesFromTheirDataEvenIfForced(String parameter) throws Exception {
        createAndStartUpdate();
        account.isForced = true;

        assertThatThrownBy(() -> prepare(parameter)).hasMessageContaining("cannot change");
    }

    @Test
    void rejectsPrivateSubnetsWithoutS3EndpointUnlessAccepted() throws Exception {
        account.respond("describe-vpc-endpoints", "{}");

        assertThatThrownBy(this::prepare).hasMessageContaining("has no S3 endpoint");
        prepare("RouteTables=none");
    }

    @Test
    void rejectsUpdateOfDegradedClusterUnlessForcedOrRollingBack() throws Exception {
        createAndStartUpdate();
        account.obstacles = List.of("a bookie is not running");
        assertThatThrownBy(this::prepare).hasMessageContaining("a bookie is not running");

        account.isForced = true;
        prepare();
        account.isForced = false;
        account.statuses.put("Streams", "UPDATE_ROLLBACK_IN_PROGRESS");
        prepare();
    }

    @Test
    void allowsThreeReplicasOnceAMachineWasAdded() throws Exception {
        createAndStartUpdate();
        account.bookies = List.of("a", "b", "c", "d");

        Path file = prepare("Settings=bookies=3/3/2").settingsFile();

        assertThat(Settings.resolve(Map.of(), Map.of(), file).text(Settings.BOOKIES))
                .isEqualTo("3/3/2");
    }

    @Test
    void previewsRebuildAndRequiresConsent() throws Exception {
        account.contents = StorageInspector.Contents.CLUSTER;
        account.programs.put("env", command -> FakeAccount.ok("shop/orders loses 153 B"));

        assertThatThrownBy(this::prepare).hasMessageContaining("AcceptDataLoss=yes");
        assertThat(account.output.toString(StandardCharsets.UTF_8)).contains("loses 153 B");
        prepare("AcceptDataLoss=yes");
        assertThat(account.commandsWith("cluster rebuild"))
                .hasSize(2)
                .noneMatch(command -> command.contains("--apply"));
    }

    @Test
    void rejectsStorageThatIsInUseOrHasAnotherTopology() {
        account.contents = StorageInspector.Contents.STANDALONE;
        assertThatThrownBy(() -> prepare("AcceptDataLoss=yes")).hasMessageContaining("set Topology=single");

        account.isStorageInUse = true;
        assertThatThrownBy(() -> prepare("Snapshots=snap-1,snap-2,snap-3"))
                .hasMessageContaining("a running server or cluster uses s3://bucket/data");
    }

    @Test
    void keepsCaKeyAndPasswordFromMachinesCommandLinesAndLogs() throws Exception {
        String password =
                Files.readString(prepare().securityFile("admin-password")).strip();

        assertThat(bootMachine().securityFile("").toFile().list())
                .containsExactlyInAnyOrder("accounts", "authority.pem", "cluster.pem", "signing-keys");
        assertThat(account.arguments + account.output.toString(StandardCharsets.UTF_8))
                .doesNotContain(password, "PRIVATE KEY");
    }

    @Test
    void doesNotQuoteMalformedSecret() {
        account.secrets.put(FakeAccount.PREFIX + "/machine", "{confidential");

        assertThatThrownBy(this::bootMachine)
                .hasMessageContaining("is not a JSON object")
                .hasMessageNotContaining("confidential")
                .hasNoCause();
    }

    @Test
    void renewsOnlyTheCertificate() throws Exception {
        createAndStartUpdate();
        InstanceLayout before = bootMachine();
        account.statuses.put("Streams", "UPDATE_COMPLETE");

        prepare();

        InstanceLayout after = bootMachine();
        for (String file : List.of("accounts", "authority.pem", "signing-keys")) {
            assertThat(after.securityFile(file)).hasSameBinaryContentAs(before.securityFile(file));
        }
        X509Certificate renewed = certificate(after, "cluster.pem");
        renewed.verify(certificate(before, "authority.pem").getPublicKey());
        assertThat(renewed).isNotEqualTo(certificate(before, "cluster.pem"));
        assertThat(List.of("bootstrap.streams.internal", "two-7.streams.internal"))
                .allMatch(CertificateNames.of(renewed)::matches);
    }

    @Test
    void copiesAccountsCaAndFilesOfEarlierStack() throws Exception {
        account.uploads.put("rules", "content");
        prepare("Prefix=headrace/old-Z0", FILES);
        account.uploads.clear();

        assertThat(prepare("SecretsFrom=headrace/old-Z0", FILES).operatorFiles().resolve("rules"))
                .hasContent("content");

        for (String name : List.of("/accounts", "/administrator", "/authority")) {
            assertThat(account.secrets.get(FakeAccount.PREFIX + name))
                    .isNotEmpty()
                    .isEqualTo(account.secrets.get("headrace/old-Z0" + name));
        }
    }

    @Test
    void keepsTheCheckedFilesOfEachPrefix() throws Exception {
        account.uploads.put("hadoop/core-site.xml", "first");
        account.uploads.put("krb5.conf", "realms");
        createAndStartUpdate(FILES);
        account.uploads.put("hadoop/core-site.xml", "second");
        assertThatThrownBy(() -> prepare(FILES)).hasMessageContaining("upload them to a new ConfigurationPrefix");
        prepare("ConfigurationPrefix=s3://uploads/2/");
        account.uploads.clear();
        prepare(FILES);

        InstanceLayout machine = FakeAccount.launch(directory, FILES);
        new ConfigurationFileStore(machine.readParameters(), machine, account).install();

        assertThat(machine.operatorFiles().resolve("hadoop/core-site.xml")).hasContent("first");
        assertThat(machine.root().resolve("etc/krb5.conf")).hasContent("realms");
    }

    @Test
    void rejectsFilesThatExceedASecret() {
        byte[] random = new byte[50_000];
        new Random(1).nextBytes(random);
        account.uploads.put("large", HexFormat.of().formatHex(random));

        assertThatThrownBy(() -> prepare(FILES)).hasMessageContaining("the limit is 49152");
    }

    private InstanceLayout prepare(String... parameters) throws Exception {
        InstanceLayout layout = FakeAccount.launch(directory, parameters);
        new StackPreparer(layout, account, settings -> account, account.out).run();
        return layout;
    }

    private void createAndStartUpdate(String... parameters) throws Exception {
        String accepted =
                Files.readString(prepare(parameters).configurationDirectory().resolve("stack"));
        account.operations.put(
                "get-parameter",
                request -> FakeAccount.ok(JsonObject.of("Parameter", JsonObject.of("Value", accepted))));
        account.statuses.put("Streams", "UPDATE_IN_PROGRESS");
    }

    private InstanceLayout bootMachine() throws Exception {
        InstanceLayout layout = FakeAccount.launch(directory);
        new StackSecrets(new AwsCli(account), FakeAccount.PREFIX).download(layout);
        return layout;
    }

    private static X509Certificate certificate(InstanceLayout layout, String file) throws IOException {
        return Pem.certificates(Files.readAllBytes(layout.securityFile(file))).get(0);
    }
}
