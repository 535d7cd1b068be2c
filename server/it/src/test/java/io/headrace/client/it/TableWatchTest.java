/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.KeyValueTable;
import io.headrace.client.NotFoundException;
import io.headrace.client.RecreatedException;
import io.headrace.client.Serializers;
import io.headrace.client.TableChange;
import io.headrace.client.TableChange.CaughtUp;
import io.headrace.client.TableChange.Put;
import io.headrace.client.TableChange.Removed;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TablePosition;
import io.headrace.client.TableRange;
import io.headrace.client.TableVersion;
import io.headrace.client.TableView;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TableWatchTest extends ClientTest {
    private TableName name;
    private KeyValueTable<String, String> table;

    @BeforeEach
    void createTable() {
        name = new TableName(scope, "prices");
        admin.createTable(name, TableConfiguration.of(4, 16)).blockingGet();
        table = client.table(name, TableKeySerializer.text(), Serializers.utf8());
    }

    @Test
    void emitsSnapshotAndThenChangesWithinPrefix() {
        put("ann/tea", "1");
        put("bob/tea", "2");
        Iterator<TableChange<String, String>> watch = table.watch(TableRange.prefix("ann/"))
                .filter(change -> !(change instanceof CaughtUp))
                .take(5)
                .blockingIterable()
                .iterator();
        assertThat(List.of(watch.next(), watch.next(), watch.next()))
                .map(TableWatchTest::describe)
                .containsExactly("SnapshotStart", "ann/tea=1", "SnapshotEnd");

        put("bob/tea", "3");
        put("ann/jam", "4");
        assertThat(describe(watch.next())).isEqualTo("ann/jam=4");
        table.remove("ann/tea").blockingAwait();
        assertThat(describe(watch.next())).isEqualTo("-ann/tea");
    }

    @Test
    void continuesFromPositionWithCurrentValues() {
        put("tea", "1");
        put("jam", "1");
        put("rum", "1");
        TablePosition position = TablePosition.parse(end().toString());
        TableVersion later = put("tea", "2");
        put("tea", "3");
        table.remove("jam").blockingAwait();

        assertThat(catchUp(position)).containsOnly("tea=3", "-jam");
        assertThat(position.includes(later)).isFalse();
        assertThat(end().includes(later)).isTrue();
        assertThat(end().includes(position)).isTrue();
        assertThat(catchUp(TablePosition.END)).isEmpty();
    }

    @Test
    void continuesOnlyFromPositionThatCoversRange() {
        put("a1", "1");
        put("b1", "1");
        TablePosition ofTable = end();
        TablePosition ofPrefix = TablePosition.parse(table.watch(TableRange.prefix("a"))
                .ofType(CaughtUp.class)
                .blockingFirst()
                .position()
                .toString());
        put("a2", "2");

        assertThat(catchUp(TableRange.prefix("b"), ofPrefix)).containsExactly("SnapshotStart", "b1=1", "SnapshotEnd");
        assertThat(catchUp(ofPrefix)).contains("SnapshotStart", "b1=1");
        assertThat(catchUp(TableRange.prefix("a"), ofPrefix)).containsExactly("a2=2");
        assertThat(catchUp(TableRange.prefix("a"), ofTable)).containsExactly("a2=2");
    }

    @Test
    void continuesAcrossValueThatSpansLogRecords() {
        TablePosition position = end();
        String large = "x".repeat(1016 << 10);
        put("tea", large);
        assertThat(catchUp(position)).containsExactly("tea=" + large);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1000000, 0", "0, 1"})
    void sendsSnapshotForPositionFromAnotherHistory(long extraLength, long extraMillis) {
        put("tea", "1");
        Map<Long, TablePosition.Segment> segments = new HashMap<>(end().segments());
        segments.replaceAll(
                (id, end) -> new TablePosition.Segment(end.length() + extraLength, end.modifiedMillis() + extraMillis));
        put("tea", "2");
        assertThat(catchUp(new TablePosition(segments))).containsExactly("SnapshotStart", "tea=2", "SnapshotEnd");
    }

    @Test
    void failsWhenTableIsDeletedOrRecreated() throws InterruptedException {
        TablePosition position = end();
        TestSubscriber<TableChange<String, String>> watch =
                table.watch(TableRange.all(), position).test();
        eventually(() -> !watch.values().isEmpty());
        admin.deleteTable(name).blockingGet();
        watch.await().assertError(NotFoundException.class);

        admin.createTable(name, TableConfiguration.of(4, 16)).blockingGet();
        assertThatThrownBy(() -> catchUp(position))
                .isInstanceOf(RecreatedException.class)
                .hasMessageContaining("without a position");
        assertThat(end()).isNotEqualTo(position);
    }

    @Test
    void convergesAfterSubscriberStalls() {
        TableView<String, String> view = new TableView<>();
        TestSubscriber<?> watch =
                table.watch(TableRange.all()).doOnNext(view::apply).test(10);
        Flowable.range(0, 2_000)
                .flatMapCompletable(
                        i -> i % 7 == 0
                                ? table.remove("k" + i % 600)
                                : table.put("k" + i % 600, "v" + i).ignoreElement(),
                        false,
                        200)
                .blockingAwait();
        Map<String, TableEntry<String, String>> stored =
                table.entries(TableRange.all()).toMap(TableEntry::key).blockingGet();

        watch.request(Long.MAX_VALUE);
        eventually(() -> view.entries().equals(stored));
        watch.assertNoErrors().cancel();
    }

    @Test
    void rejectsTextKeysThatDoNotFitOrWouldCollide() {
        assertThatThrownBy(() -> put("é".repeat(9), "1")).hasMessage("primary key must be at most 16 bytes, got 18");
        assertThatThrownBy(() -> put("tea\0", "1")).hasMessageContaining("must not end in a zero byte");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0:5", "t1-0.1", "t1-0.1.2-0.1.2", "t1-0.1.2 "})
    void rejectsMalformedPosition(String text) {
        assertThatThrownBy(() -> TablePosition.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("invalid table position");
    }

    private TableVersion put(String key, String value) {
        return table.put(key, value).blockingGet();
    }

    private TablePosition end() {
        return table.watch(TableRange.all(), TablePosition.END)
                .ofType(CaughtUp.class)
                .blockingFirst()
                .position();
    }

    private List<String> catchUp(TablePosition from) {
        return catchUp(TableRange.all(), from);
    }

    private List<String> catchUp(TableRange range, TablePosition from) {
        return table.watch(range, from)
                .takeWhile(change -> !(change instanceof CaughtUp))
                .map(TableWatchTest::describe)
                .toList()
                .blockingGet();
    }

    private static String describe(TableChange<String, String> change) {
        if (change instanceof Put<String, String> put) {
            return put.entry().key() + "=" + put.entry().value();
        }
        return change instanceof Removed<String, String> removed
                ? "-" + removed.key()
                : change.getClass().getSimpleName();
    }
}
