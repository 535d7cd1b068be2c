/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pravega.client.admin.KeyValueTableManager;
import io.pravega.client.stream.DeleteScopeFailedException;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.tables.KeyValueTableConfiguration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("Scopes")
class ScopeTest {
    @Case({"ADM-01", "ADM-02"})
    void returnsFalseForDuplicateCreate(Client client) {
        assertThat(client.streams().createScope(client.scope())).isTrue();
        assertThat(client.streams().createScope(client.scope())).isFalse();
    }

    @Case("ADM-03")
    void rejectsInvalidNames(Client client) {
        assertThatThrownBy(() -> client.streams().createScope("a_b")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> client.streams().createScope("")).isInstanceOf(IllegalArgumentException.class);
    }

    @Case("ADM-04")
    void returnsFalseWhenDeletingMissingScope(Client client) {
        assertThat(client.streams().deleteScope(client.scope())).isFalse();
    }

    @Case("ADM-05")
    void rejectsDeletingScopeWithStream(Client client) {
        client.createStream("a", 1);
        assertThatThrownBy(() -> client.streams().deleteScope(client.scope()))
                .isInstanceOf(IllegalStateException.class);
        assertThat(client.streams().checkScopeExists(client.scope())).isTrue();
    }

    /** The reference server fails this test. */
    @Case("ADM-05")
    void keepsScopeUsableAfterRejectedDelete(Client client) {
        client.createStream("a", 1);
        assertThatThrownBy(() -> client.streams().deleteScope(client.scope()))
                .isInstanceOf(IllegalStateException.class);
        client.createStream("b", 1);
        client.write("b", "1");
        assertThat(client.readAll(1, "b")).containsExactly("1");
    }

    @Case("ADM-06")
    void rejectsDeletingScopeWithReaderGroup(Client client) {
        Client other = client.newClientInNewScope();
        other.createStream("a", 1);
        client.createScope();
        client.groups()
                .createReaderGroup(
                        "g",
                        ReaderGroupConfig.builder().stream(other.scopedStream("a"))
                                .build());
        assertThatThrownBy(() -> client.streams().deleteScope(client.scope()))
                .isInstanceOf(IllegalStateException.class);
    }

    @Case({"ADM-06", "KVT-01"})
    void rejectsDeletingScopeWithTable(Client client) {
        client.createScope();
        createTable(client);
        assertThatThrownBy(() -> client.streams().deleteScope(client.scope()))
                .isInstanceOf(IllegalStateException.class);
    }

    @Case("ADM-07")
    void deletesAndRecreatesEmptyScope(Client client) {
        client.createStream("a", 2);
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(client.streams().deleteStream(client.scope(), "a")).isTrue();
        assertThat(client.streams().deleteScope(client.scope())).isTrue();
        assertThat(client.streams().checkScopeExists(client.scope())).isFalse();
        assertThat(client.streams().createScope(client.scope())).isTrue();
    }

    @Tag(Server.CLUSTER)
    @Case({"ADM-08", "ADM-09"})
    void deletesScopeRecursively(Client client) throws DeleteScopeFailedException {
        client.createStream("a", 2);
        client.createStream("b", 1);
        client.write("a", "old");
        client.createGroup("g", "a");
        assertThat(client.streams().deleteScopeRecursive(client.scope())).isTrue();
        assertThat(client.streams().checkScopeExists(client.scope())).isFalse();

        client.createStream("a", 1);
        client.write("a", "new");
        assertThat(client.readAll(1, "a")).containsExactly("new");
    }

    @Case({"ADM-08", "KVT-01"})
    void deletesTablesOnRecursiveDelete(Client client) throws DeleteScopeFailedException {
        client.createStream("a", 1);
        createTable(client);
        assertThat(client.streams().deleteScopeRecursive(client.scope())).isTrue();
        assertThat(client.streams().checkScopeExists(client.scope())).isFalse();
    }

    @Case("ADM-10")
    void acceptsRecursiveDeleteOfMissingScope(Client client) throws DeleteScopeFailedException {
        assertThat(client.streams().deleteScopeRecursive(client.scope())).isTrue();
    }

    @Case("ADM-11")
    @SuppressWarnings("deprecation") // Tests the deprecated overload.
    void forceDeletesScope(Client client) throws DeleteScopeFailedException {
        client.createStream("a", 1);
        client.createStream("b", 3);
        client.createGroup("g", "a");
        assertThat(client.streams().deleteScope(client.scope(), true)).isTrue();
        assertThat(client.streams().checkScopeExists(client.scope())).isFalse();
        client.createScope();
        assertThat(client.streams().listStreams(client.scope()).hasNext()).isFalse();
    }

    @Case("ADM-21")
    void leavesNoStreamsWhenCreateRacesWithRecursiveDelete(Client client) throws Exception {
        for (int i = 0; i < 5; i++) {
            client.createStream("s" + i, 1);
        }
        List<Future<Boolean>> creations = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            String name = "late" + i;
            creations.add(client.runAsync(() -> {
                try {
                    return client.streams().createStream(client.scope(), name, Client.fixed(1));
                } catch (IllegalArgumentException | IllegalStateException scopeDeleted) {
                    return false;
                }
            }));
        }
        assertThat(client.streams().deleteScopeRecursive(client.scope())).isTrue();
        for (Future<Boolean> creation : creations) {
            assertThat(creation.get()).isIn(true, false);
        }
        assertThat(client.streams().checkScopeExists(client.scope())).isFalse();
        client.createScope();
        assertThat(client.streams().listStreams(client.scope()).hasNext()).isFalse();
    }

    private static void createTable(Client client) {
        KeyValueTableManager tables = client.register(KeyValueTableManager.create(client.config()));
        assertThat(tables.createKeyValueTable(
                        client.scope(),
                        "t",
                        KeyValueTableConfiguration.builder()
                                .partitionCount(2)
                                .primaryKeyLength(4)
                                .secondaryKeyLength(4)
                                .build()))
                .isTrue();
    }
}
