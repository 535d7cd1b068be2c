/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableChange;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.client.TableView;
import io.headrace.client.UnavailableException;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.observers.TestObserver;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** Keeps changing a table of several segments, which a Java client and the page {@code site.html} watch. */
final class WatchedTable implements AutoCloseable {
    private static final TableName NAME = TableName.of("shop/stock");
    private static final int LIVE_KEYS = 20;

    private final HeadraceClient client;
    private final BrowserPage page;
    private final KeyValueTable<String, String> table;
    private final TableView<String, String> view = new TableView<>();
    private final Map<String, Long> offsets = new HashMap<>();
    private final AtomicLong rounds = new AtomicLong();
    private final TestObserver<Void> watcher;
    private TestObserver<Void> writer;
    private volatile boolean isPaused;

    WatchedTable(ClientOptions options, BrowserPage page) throws InterruptedException {
        this.client = HeadraceClient.connect(options);
        this.page = page;
        client.administration()
                .createTable(NAME, TableConfiguration.of(8, 16))
                .ignoreElement()
                .blockingAwait();
        table = client.table(NAME, TableKeySerializer.text(), Serializers.utf8());
        watcher = table.watch(TableRange.all())
                .doOnNext(this::apply)
                .ignoreElements()
                .test();
        page.evaluate("void watchStock()");
        writer = startWriter();
    }

    private void apply(TableChange<String, String> change) {
        if (change instanceof TableChange.Put<String, String> put) {
            long offset = put.entry().version().offset();
            assertThat(offset).as("%s", put).isEqualTo(offsets.merge(put.entry().key(), offset, Math::max));
        }
        view.apply(change);
    }

    /** Most keys change only twice, so that a later change cannot hide a missed one. */
    private TestObserver<Void> startWriter() {
        isPaused = false;
        return Completable.defer(() -> {
                    long round = rounds.incrementAndGet();
                    return Completable.concatArray(
                            table.put("busy", "v" + round).ignoreElement(),
                            table.put("k" + round, "v").ignoreElement(),
                            table.remove(round % 3 == 0 ? "busy" : "k" + (round - LIVE_KEYS)));
                })
                .retry(UnavailableException.class::isInstance)
                .delay(100, TimeUnit.MILLISECONDS)
                .repeatUntil(() -> isPaused)
                .test();
    }

    /** Waits for further changes, and pauses them until both views equal the table. */
    void assertViewsConverge() throws InterruptedException {
        long target = Math.max(LIVE_KEYS, rounds.get()) + 3;
        eventually(() -> {
            writer.assertNoErrors();
            return rounds.get() > target;
        });
        isPaused = true;
        writer.await().assertComplete();
        // Each attempt lists the table again, because an update that has timed out can still be applied.
        eventually("both views equal the table", () -> {
            watcher.assertNoErrors();
            assertThat(page.evaluate("stock.errors.join()")).isEqualTo("");
            String stored = describe(table.entries(TableRange.all())
                    .toList()
                    .retry(UnavailableException.class::isInstance)
                    .blockingGet());
            return stored.equals(describe(view.entries().values())) && stored.equals(page.evaluate("describeStock()"));
        });
        writer = startWriter();
    }

    private static String describe(Collection<TableEntry<String, String>> entries) {
        return entries.stream()
                .map(entry -> entry.key() + " " + entry.value() + " " + entry.version())
                .sorted()
                .collect(Collectors.joining(","));
    }

    @Override
    public void close() {
        writer.dispose();
        watcher.dispose();
        client.close();
    }
}
