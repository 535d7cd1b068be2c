/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableMap;
import io.pravega.client.KeyValueTableFactory;
import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.KeyValueTableClientConfiguration;
import io.pravega.client.tables.KeyValueTableConfiguration;
import io.pravega.client.tables.Put;
import io.pravega.client.tables.TableKey;
import io.pravega.schemaregistry.contract.data.Compatibility;
import io.pravega.schemaregistry.contract.data.GroupProperties;
import io.pravega.schemaregistry.contract.data.SchemaInfo;
import io.pravega.schemaregistry.contract.data.SchemaWithVersion;
import io.pravega.schemaregistry.contract.data.SerializationFormat;
import io.pravega.schemaregistry.storage.SchemaStore;
import io.pravega.schemaregistry.storage.SchemaStoreFactory;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Migrates the tables that need special handling: those of the schema registry, and those with large values. */
@DisplayName("Table migration")
class MirrorTableTest {
    private static final String REGISTRY = "_schemaregistry";
    private static final SerializationFormat FORMAT = SerializationFormat.custom("text");
    private static final GroupProperties GROUP = new GroupProperties(FORMAT, Compatibility.allowAny(), false);

    @Test
    @Tag("soak")
    void restoresTablesFromHeadrace(@TempDir Path archive) throws Exception {
        try (Server from = Server.startHeadrace("tables-source");
                Server to = Server.startHeadrace("tables-restored");
                Client source = new Client(from);
                Client target = new Client(to, source.scope())) {
            populate(source);
            source.createStream("pending", 1);
            source.transactions("pending").beginTxn();
            assertThat(MirrorProcess.run("", from.controller(), archive.toUri(), List.of(source.scope())))
                    .contains("add the scope " + REGISTRY, "/pending has open transactions")
                    .doesNotContain("--table-segment");

            List<String> scopes = List.of(source.scope(), REGISTRY);
            MirrorProcess.run("", from.controller(), archive.toUri(), scopes);
            MirrorProcess.run("release", archive.toUri(), to.controller(), scopes);

            assertMigrated(source, target);
        }
    }

    @Test
    @Tag("soak")
    @EnabledIfSystemProperty(named = "compat.isolated", matches = "true", disabledReason = "run .ci/soak migration")
    void migratesTablesFromPravega() throws Exception {
        try (Server from = Server.startReference("tables-pravega");
                Server to = Server.startHeadrace("tables-target");
                Client source = new Client(from);
                Client target = new Client(to, source.scope())) {
            populate(source);

            assertThat(MirrorProcess.run("release", from, to, source.scope()))
                    .contains("add the scope " + REGISTRY, "name them with --table-segment");
            MirrorProcess.run("release", from, to, REGISTRY);

            assertMigrated(source, target);
        }
    }

    private static void populate(Client client) {
        SchemaStore registry = SchemaStoreFactory.createPravegaStore(client.config(), client.executor());
        for (String group : List.of("orders", "payments")) {
            registry.createGroup("shop", group, GROUP).join();
            addSchema(registry, group, 0);
            addSchema(registry, group, 1);
        }
        KeyValueTableConfiguration settings = KeyValueTableConfiguration.builder()
                .partitionCount(1)
                .primaryKeyLength(Integer.BYTES)
                .secondaryKeyLength(0)
                .build();
        client.controller()
                .createKeyValueTable(client.createScope(), "large", settings)
                .join();
        KeyValueTable table = client.register(client.register(
                        KeyValueTableFactory.withScope(client.scope(), client.config()))
                .forKeyValueTable(
                        "large", KeyValueTableClientConfiguration.builder().build()));
        for (int key = 0; key < 300; key++) {
            table.update(new Put(
                            new TableKey(ByteBuffer.allocate(Integer.BYTES).putInt(0, key)),
                            ByteBuffer.allocate(100_000).putInt(0, key)))
                    .join();
        }
    }

    private static SchemaInfo schema(int version) {
        return new SchemaInfo("type", FORMAT, ByteBuffer.wrap(new byte[] {(byte) version}), ImmutableMap.of());
    }

    private static void addSchema(SchemaStore registry, String group, int version) {
        assertThat(registry.getGroupEtag("shop", group)
                        .thenCompose(etag -> registry.addSchema(
                                "shop",
                                group,
                                schema(version),
                                schema(version),
                                BigInteger.valueOf(version),
                                GROUP,
                                etag))
                        .join()
                        .getVersion())
                .isEqualTo(version);
    }

    private static void assertMigrated(Client source, Client target) throws Exception {
        assertThat(ScopeObserver.observe(target, List.of()))
                .isEqualTo(ScopeObserver.observe(source, List.of()))
                .anyMatch(fact -> fact.contains("entries 300"));
        SchemaStore registry = SchemaStoreFactory.createPravegaStore(target.config(), target.executor());
        assertThat(registry.getGroupsUsing("shop", schema(1)).join()).containsExactlyInAnyOrder("orders", "payments");
        addSchema(registry, "orders", 2);
        assertThat(registry.listSchemas("shop", "orders").join())
                .extracting(SchemaWithVersion::getSchemaInfo)
                .containsExactly(schema(0), schema(1), schema(2));
    }
}
