/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.ControlFixtures.scope;
import static io.headrace.verticles.control.ControlFixtures.token;
import static io.headrace.verticles.control.ControlFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.control.CreateKeyValueTableStatus;
import io.headrace.codecs.control.DeleteKVTableStatus;
import io.headrace.codecs.control.KVTablesInScopeRequest;
import io.headrace.codecs.control.KVTablesInScopeResponse;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.KeyValueTableConfigResponse;
import io.headrace.codecs.control.KeyValueTableInfo;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.junit5.VertxExtension;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class TableProceduresTest {
    private static final KeyValueTableConfig TABLE = KeyValueTableConfig.newBuilder()
            .setScope("s")
            .setKvtName("t")
            .setPartitionCount(3)
            .setPrimaryKeyLength(4)
            .setSecondaryKeyLength(2)
            .build();

    private TestController controller;

    @BeforeEach
    void setUp(Vertx vertx) {
        controller = withStream(vertx, 1);
    }

    @AfterEach
    void close() {
        controller.close();
    }

    @Test
    void createsTable() {
        assertThat(create(TABLE)).isEqualTo(CreateKeyValueTableStatus.Status.SUCCESS);
        assertThat(create(TABLE)).isEqualTo(CreateKeyValueTableStatus.Status.TABLE_EXISTS);
        assertThat(create(TABLE.toBuilder().setScope("none").build()))
                .isEqualTo(CreateKeyValueTableStatus.Status.SCOPE_NOT_FOUND);
        for (String name : List.of("", "_t", "a b", "é")) {
            assertThat(create(TABLE.toBuilder().setKvtName(name).build()))
                    .as(name)
                    .isEqualTo(CreateKeyValueTableStatus.Status.INVALID_TABLE_NAME);
        }
        KeyValueTableConfig.Builder other = TABLE.toBuilder().setKvtName("other");
        for (KeyValueTableConfig bad : List.of(
                other.clone().setPartitionCount(0).build(),
                other.clone().setPartitionCount(-1).build(),
                other.clone().setPartitionCount(Integer.MAX_VALUE).build(),
                other.clone().setPrimaryKeyLength(0).build(),
                other.clone().setSecondaryKeyLength(-1).build(),
                other.clone().setPrimaryKeyLength(Integer.MAX_VALUE).build(),
                other.clone().setRolloverSizeBytes(-1).build())) {
            controller.assertRejected(
                    GrpcStatus.INVALID_ARGUMENT,
                    "createKeyValueTable",
                    bad,
                    CreateKeyValueTableStatus.getDefaultInstance());
        }
    }

    @Test
    void returnsTableConfiguration() {
        create(TABLE);
        assertThat(configuration("t").getConfig()).isEqualTo(TABLE);
        assertThat(configuration("none").getStatus()).isEqualTo(KeyValueTableConfigResponse.Status.TABLE_NOT_FOUND);
        assertThat(configuration("").getStatus()).isEqualTo(KeyValueTableConfigResponse.Status.TABLE_NOT_FOUND);
    }

    @Test
    void promisesDeduplicationOnlyAfterUpgrade() {
        create(TABLE);
        assertThat(configuration("t").getDeduplicatesUpdates()).isTrue();
        controller.setFeatureLevel(FeatureLevel.V0_4);
        assertThat(configuration("t").getDeduplicatesUpdates()).isFalse();
    }

    @Test
    void returnsTableSegments() {
        create(TABLE);
        SegmentRanges ranges =
                controller.callOk("getCurrentSegmentsKeyValueTable", table("t"), SegmentRanges.getDefaultInstance());
        assertThat(ranges.getSegmentRangesList())
                .extracting(range -> range.getSegmentId().getSegmentId())
                .containsExactly(0L, 1L, 2L);
        assertThat(ranges.getSegmentRanges(2).getMaxKey()).isEqualTo(1.0);
        controller.assertRejected(
                GrpcStatus.NOT_FOUND,
                "getCurrentSegmentsKeyValueTable",
                table("none"),
                SegmentRanges.getDefaultInstance());
    }

    @Test
    void listsTables() {
        assertThat(list("none", "").getStatus()).isEqualTo(KVTablesInScopeResponse.Status.SCOPE_NOT_FOUND);
        assertThat(list("s", "").getKvtablesList()).isEmpty();
        create(TABLE);
        KVTablesInScopeResponse page = list("s", "");
        assertThat(page.getKvtablesList()).containsExactly(table("t"));
        assertThat(list("s", page.getContinuationToken().getToken()).getKvtablesList())
                .isEmpty();
    }

    @Test
    void deletesTable() {
        assertThat(deleteTable("t")).isEqualTo(DeleteKVTableStatus.Status.TABLE_NOT_FOUND);
        create(TABLE);
        assertThat(deleteTable("t")).isEqualTo(DeleteKVTableStatus.Status.SUCCESS);
        assertThat(deleteTable("t")).isEqualTo(DeleteKVTableStatus.Status.TABLE_NOT_FOUND);
        assertThat(deleteTable("")).isEqualTo(DeleteKVTableStatus.Status.TABLE_NOT_FOUND);
    }

    private CreateKeyValueTableStatus.Status create(KeyValueTableConfig config) {
        return controller
                .callOk("createKeyValueTable", config, CreateKeyValueTableStatus.getDefaultInstance())
                .getStatus();
    }

    private KeyValueTableConfigResponse configuration(String name) {
        return controller.callOk(
                "getKeyValueTableConfiguration", table(name), KeyValueTableConfigResponse.getDefaultInstance());
    }

    private KVTablesInScopeResponse list(String scope, String token) {
        return controller.callOk(
                "listKeyValueTablesInScope",
                KVTablesInScopeRequest.newBuilder()
                        .setScope(scope(scope))
                        .setContinuationToken(token(token))
                        .build(),
                KVTablesInScopeResponse.getDefaultInstance());
    }

    private DeleteKVTableStatus.Status deleteTable(String name) {
        return controller
                .callOk("deleteKeyValueTable", table(name), DeleteKVTableStatus.getDefaultInstance())
                .getStatus();
    }

    private static KeyValueTableInfo table(String name) {
        return KeyValueTableInfo.newBuilder().setScope("s").setKvtName(name).build();
    }
}
