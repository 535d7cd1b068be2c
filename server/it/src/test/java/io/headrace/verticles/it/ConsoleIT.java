/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.ClosedException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventWriter;
import io.headrace.client.FailurePolicy;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.RetryPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.server.TestServer;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.observers.TestObserver;
import io.reactivex.rxjava3.subjects.CompletableSubject;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * End-to-end console tests in a real browser; skipped if none is installed. Views are also checked with axe-core if
 * {@code npm ci} has been run in {@code verticles/console}. Set {@code -Dheadrace.pictures=true} to regenerate the
 * screenshots in {@code docs/console}.
 */
@Tag("long")
final class ConsoleIT {
    /** Transfer size limit for the initial page load. */
    private static final int MAX_BYTES = 200_000;

    private static final int MANY_STREAMS = 10_000;
    private static final int CREATE_CONCURRENCY = 64;

    /** Upper bound on the number of rows that fit on a screen. */
    private static final int MAX_VISIBLE_ROWS = 100;

    @TempDir
    static Path data;

    private static TestServer server;
    private static ShopWorkload shop;

    @TempDir
    Path temporary;

    private ConsoleDriver page;

    @BeforeAll
    static void startServer() {
        // Make segments split within seconds instead of minutes.
        server = TestServer.with(data, Map.of("scaling-speedup", "60"));
        shop = ShopWorkload.open(server.controller());
    }

    @AfterAll
    static void stopServer() {
        shop.close();
        server.close();
    }

    @BeforeEach
    void openBrowser() throws Exception {
        page = ConsoleDriver.open(temporary, server.http());
    }

    @AfterEach
    void closeBrowser() {
        if (page != null) {
            page.close();
        }
    }

    @Test
    void loadsOverviewWithinSizeLimitAndShowsSlowestGroup() throws Exception {
        page.awaitText("Healthy");
        assertThat(page.evaluate("performance.getEntriesByType('resource').every(one => one.name.startsWith(origin))"))
                .isEqualTo(true);
        assertThat(
                        (Number)
                                page.evaluate(
                                        "[...performance.getEntriesByType('resource'), ...performance.getEntriesByType('navigation')]"
                                                + ".filter(one => !one.name.includes('/v1/')).reduce((sum, one) => sum + one.transferSize, 0)"))
                .satisfies(bytes -> assertThat(bytes.intValue()).isBetween(MAX_BYTES / 10, MAX_BYTES));
        page.await("document.querySelector('tbody td')?.innerText === 'shop/kitchen'");
        page.await("document.querySelectorAll('.chart canvas').length === 4");
        page.verifyView("overview");
        page.click("Servers");
        page.awaitText("streams-0 serving");
        page.click("Run checks");
        page.await("[...document.querySelectorAll('summary')].some(one => one.innerText === 'All checks')");
        page.verifyView("servers");

        page.navigate("#/");
        page.reloadWith("unwell.js");
        page.awaitText("4 problems need attention");
        page.awaitText("Reader group shop/billing has been stalled for");
        page.awaitText("segments-2: both copies are corrupt.");
        page.awaitText("behind: writers are throttled.");
        page.awaitText("1 partition has no owner: segments-1.");
    }

    @Test
    void findsStreamWithKeyboard() throws Exception {
        page.awaitText("Healthy");
        page.press("/");
        for (String key : List.of("r", "e", "t")) {
            page.press(key);
        }
        page.await("document.querySelector('[aria-selected=true]')?.innerText.includes('shop/returns')");
        page.verifyView("find");
        page.press("Enter");
        page.await("location.hash === '#/streams/shop/returns'");
        page.await("!document.querySelector('dialog').open");
    }

    @Test
    void createsScopeWithCombinedStream() throws Exception {
        page.navigate("#/streams");
        page.click("Scopes");
        page.fill("newScope", "tickets");
        page.fill("combinedStream", "everything");
        page.fill("combinedSegments", "2");
        page.click("Create scope");
        page.await("location.hash === '#/streams/tickets'");
        page.awaitText("everything");

        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            assertThat(client.administration()
                            .currentSegments(StreamName.of("tickets/everything"))
                            .blockingGet())
                    .hasSize(2);
            client.administration().deleteScopeRecursively("tickets").blockingGet();
        }
    }

    @Test
    void createsWritesScalesAndDeletesStream() throws Exception {
        page.navigate("#/streams");
        page.click("Scopes");
        page.fill("newScope", "tour");
        page.click("Create scope");
        page.await("location.hash === '#/streams/tour'");
        page.click("New stream");
        page.fill("streamName", "letters");
        page.click("Create stream");
        page.await("location.hash === '#/streams/tour/letters'");
        page.await("document.querySelectorAll('.now li').length === 1");
        page.click("Scale manually");
        page.fill("segments", "3");
        page.click("Scale");
        page.await("document.querySelectorAll('.now li').length === 3");
        page.awaitText("scaling was requested manually");

        page.click("Events");
        page.awaitText("No events yet");
        page.verifyView("empty");
        page.click("Write an event");
        page.fill("text", "<b>hello</b>");
        page.click("Write");
        page.awaitText("Stored durably.");
        page.await("document.querySelector('.value button')?.innerText === '<b>hello</b>'");

        page.click("Settings");
        page.fill("tags", "post mail");
        page.click("Save settings");
        page.awaitText("Settings saved.");
        page.verifyView("settings");
        // Update the settings from another client. The page refetches them after the truncation at the latest.
        RetentionPolicy retention = new RetentionPolicy.ByTime(Duration.ofHours(36), Duration.ofDays(3));
        shop.client()
                .administration()
                .updateStream(
                        new StreamName("tour", "letters"),
                        StreamConfiguration.fixed(3).withRetention(retention))
                .blockingAwait();
        page.fill("time", "2020-01-01T00:00");
        page.click("Preview deletion");
        page.awaitText("0 B would be deleted");
        page.fill("time", "2020-01-02T00:00");
        page.await("!document.body.innerText.includes('Delete these events')");
        page.select("time", "latest");
        page.click("Preview deletion");
        page.awaitText("would be deleted, and 0 B left.");
        page.click("Delete these events");
        page.await("document.querySelector('.facts').innerText.includes('\\n0 B')");
        assertRetentionPreserved();
        page.click("Seal stream");
        page.click("Delete stream");
        page.await("location.hash === '#/streams/tour'");
        page.click("Delete this scope");
        page.click("Delete scope");
        page.await("location.hash === '#/streams'");
    }

    /** Verifies that the form reflects external updates, and that editing one setting preserves the others. */
    private void assertRetentionPreserved() throws Exception {
        page.await("document.querySelector('[name=keep]').value === 'hours'"
                + " && document.querySelector('[name=keepValue]').value === '36'");
        page.fill("tags", "parcels");
        page.click("Save settings");
        page.await("document.querySelector('.facts').innerText.includes('parcels')");
        page.awaitText("1 d 12 h, 3 d for lagging readers");
        page.click("On the command line");
        page.awaitText("--retention 36h --retention-max 72h");
    }

    @Test
    void showsSplitReasonInKeyRangeChart() throws Exception {
        page.navigate("#/streams/shop/orders");
        page.await("document.querySelectorAll('.mark').length >= 4");
        if (Boolean.getBoolean("headrace.pictures")) {
            page.await("document.querySelectorAll('.mark').length >= 8");
        }
        page.evaluate("[...document.querySelectorAll('.mark.split')].at(-1).click()");
        page.await("document.querySelector('.said').innerText.includes('split threshold')");
        page.verifyView("keys");
        page.evaluate("document.querySelector('a.keys').click()");
        page.await("location.hash.includes('low=')");
        page.click("Zoom out");
        page.await("!location.hash.includes('low=')");
    }

    @Test
    void findsAndDisplaysEvent() throws Exception {
        page.navigate("#/streams/shop/orders/events?from=earliest&find=id%3D17");
        page.await("document.querySelectorAll('.events tbody').length === 1");
        page.evaluate("document.querySelector('.value button').click()");
        page.await("document.querySelector('.event pre')?.innerText.includes('\"id\": 17')");
        page.await("document.querySelector('.event .json-literal').innerText === '17'");
        page.click("CLI and JavaScript examples");
        page.awaitText("./headrace read shop/orders --from position:");
        page.verifyView("events");
        page.navigate("#/streams/shop/orders/events");
        page.await("document.querySelectorAll('.events tbody').length >= 100");

        // An Avro record with the number 150 and a string.
        shop.client()
                .writer(ShopWorkload.RETURNS, Serializers.bytes())
                .write(new byte[] {(byte) 0xac, 2, 6, 't', 'e', 'a'})
                .ignoreElement()
                .blockingAwait();
        page.navigate("#/streams/shop/returns/events?from=earliest&as=avro");
        page.await("document.querySelector('textarea') !== null");
        page.evaluate(
                "{ const schema = document.querySelector('textarea'); schema.value = JSON.stringify({ type: 'record',"
                        + " name: 'Return', fields: [{ name: 'id', type: 'long' }, { name: 'what', type: 'string' }] });"
                        + " schema.dispatchEvent(new Event('input', { bubbles: true })) }");
        page.await("document.querySelector('.value button')?.innerText === '{\"id\":150,\"what\":\"tea\"}'");
    }

    @Test
    void createsStreamOfRecordsAndShowsTheirMetadata() throws Exception {
        page.navigate("#/streams");
        page.click("New stream");
        page.fill("scopeName", "keyed");
        page.fill("streamName", "orders");
        page.click("Create stream");
        page.await("location.hash === '#/streams/keyed/orders'");
        page.awaitText("records");
        shop.client()
                .writer(new StreamName("keyed", "orders"), Serializers.utf8())
                .writeAll(Flowable.just(
                        StreamRecord.of("tea")
                                .withKey("ann")
                                .withTimestamp(Instant.parse("2026-01-02T03:04:05.678Z"))
                                .withHeader(Header.of("source", "<b>web</b>")),
                        StreamRecord.<String>tombstone()
                                .withKey(new byte[] {-1})
                                .withTimestamp(Instant.ofEpochMilli(Long.MAX_VALUE))))
                .blockingAwait();

        page.navigate("#/streams/keyed/orders/events?from=earliest");
        page.await("/^2 Jan.*,ann,0,0,[0-9]+ B,source: <b>web<.b>,tea$/.test("
                + "[...document.querySelector('.events tbody tr')?.cells ?? []].map(cell => cell.innerText))");
        page.awaitText("base64:/w==");
        page.evaluate("document.querySelectorAll('.value button').forEach(one => one.click())");
        page.awaitText("2026-01-02T03:04:05.678Z");
        page.awaitText("source: <b>web</b>");
        page.awaitText("This record is a tombstone");
        assertThat(download("Download value")).isEqualTo("tea");
        assertThat(download("Download").lines()).hasSize(2).first().asString().contains("\"key\":\"ann\"");
    }

    /** Clicks a button and returns the content of the file that it would save. */
    private String download(String button) throws InterruptedException {
        page.evaluate(
                "URL.createObjectURL = blob => { window.saved = blob }; HTMLAnchorElement.prototype.click = () => {}; 0");
        page.click(button);
        return String.valueOf(page.evaluate("saved.text()"));
    }

    @Test
    void linksStalledGroupToBlockingEvent() throws Exception {
        StreamName stream = new StreamName("jobs", "queue");
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            Single.concat(
                            client.administration().createScope("jobs"),
                            client.administration().createStream(stream, StreamConfiguration.fixed(4)),
                            client.readerGroups("jobs").create("workers", ReaderGroupConfiguration.of(stream)))
                    .ignoreElements()
                    .andThen(client.writer(stream, Serializers.utf8())
                            .writeAll(Flowable.just("done", "stuck", "later"), event -> "k"))
                    .blockingAwait();
            CompletableSubject unblocked = CompletableSubject.create();
            EventConsumer worker = client.readerGroups("jobs")
                    .group("workers")
                    .reader("worker", Serializers.utf8())
                    .handle(event -> event.value().equals("stuck") ? unblocked : Completable.complete());
            page.await("fetch('/v1/scopes/jobs/readergroups/workers/lag').then(response => response.json())"
                    + ".then(lag => lag.segments.some(one => one.committedOffset > 0))");
            page.reloadWith("unwell.js");
            page.navigate("#/groups/jobs/workers");
            page.click("Show the blocking event");
            page.await("document.querySelector('.event pre')?.innerText === 'stuck'");
            page.click("Show all events from here");
            page.await("document.querySelectorAll('.events tbody').length === 2");
            unblocked.onComplete();
            worker.close().blockingAwait();
            client.administration()
                    .deleteScopeRecursively("jobs")
                    .ignoreElement()
                    .blockingAwait();
        }
    }

    @Test
    void showsLatestEventsWithoutPrecisionLoss() throws Exception {
        StreamName stream = new StreamName("ids", "long");
        Administration admin = shop.client().administration();
        admin.createScope(stream.scope()).ignoreElement().blockingAwait();
        admin.createStream(stream, StreamConfiguration.fixed(1)).ignoreElement().blockingAwait();
        EventWriter<String> writer = shop.client().writer(stream, Serializers.utf8());
        // More than one page of events, ending with two numbers that are equal as doubles.
        writer.writeAll(Flowable.just("x")
                        .repeat(1_500)
                        .concatWith(Flowable.just("{\"id\":9007199254740992}", "{\"id\":9007199254740993}"))
                        .map(StreamRecord::of))
                .blockingAwait();
        page.navigate("#/streams/ids/long/events");
        page.await("document.querySelector('.value button')?.innerText.includes('9007199254740993')");
        page.navigate("#/streams/ids/long/events?from=earliest&find=id%3D9007199254740993");
        page.await("document.querySelectorAll('.events tbody').length === 1");
        page.evaluate("document.querySelector('.value button').click()");
        page.await("document.querySelector('.event pre')?.innerText.includes('\"id\": 9007199254740993')");

        // A burst that the time index cannot subdivide.
        writer.writeAll(Flowable.just("x")
                        .repeat(9_000)
                        .concatWith(Flowable.just("last"))
                        .map(StreamRecord::of))
                .blockingAwait();
        page.navigate("#/streams/ids/long/events");
        page.await("document.querySelector('.value button')?.innerText === 'last'");
        assertThat(page.evaluate("document.querySelectorAll('.events tbody').length"))
                .isEqualTo(100);
        writer.write("live").ignoreElement().blockingAwait();
        page.await("document.querySelector('.value button')?.innerText === 'live'");
        assertThat(page.evaluate("document.querySelectorAll('.events tbody').length"))
                .isEqualTo(101);
    }

    @Test
    void pagesThroughDeadLetters() throws Exception {
        StreamName failed = new StreamName("paged", "failed");
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.administration().createScope("paged").blockingGet();
            client.administration()
                    .createStream(failed, StreamConfiguration.fixed(1))
                    .blockingGet();
            client.writer(failed, Serializers.utf8())
                    .writeAll(Flowable.range(0, 101).map(i -> "letter-" + i + "."), value -> "k")
                    .blockingAwait();
            page.navigate("#/streams/paged/failed/dead-letters");
            page.awaitText("letter-99.");

            page.click("Next page");
            page.awaitText("letter-100.");
            page.click("First page");
            page.awaitText("letter-0.");

            client.administration()
                    .deleteScopeRecursively("paged")
                    .ignoreElement()
                    .blockingAwait();
        }
    }

    @Test
    void removesReaderAndReplaysDeadLetters() throws Exception {
        StreamName input = new StreamName("post", "parcels");
        StreamName failed = new StreamName("post", "failed");
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            StreamConfiguration records = StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS);
            Single.concat(
                            client.administration().createScope("post"),
                            client.administration().createStream(input, records),
                            client.administration().createStream(failed, records),
                            client.readerGroups("post").create("sorting", ReaderGroupConfiguration.of(input)))
                    .concatWith(client.writer(input, Serializers.utf8())
                            .write("k", "parcel")
                            .ignoreElement())
                    .blockingSubscribe();
            TestObserver<Void> sorter = client.readerGroups("post")
                    .group("sorting")
                    .reader("sorter", Serializers.utf8())
                    .with(ConsumerOptions.defaults()
                            .withRetry(RetryPolicy.attempts(1))
                            .withFailurePolicy(FailurePolicy.deadLetter(failed)))
                    .handle(event -> Completable.error(new IllegalStateException("<b>no address</b>")))
                    .completion()
                    .test();
            page.navigate("#/streams/post/failed");
            page.click("Dead letters");
            page.awaitText("<b>no address</b>");

            page.navigate("#/");
            page.awaitText("Stream post/failed has pending dead letters.");
            page.navigate("#/groups/post/sorting");
            page.awaitText("Dead letters are pending in post/failed.");
            page.click("Remove a reader");
            page.click("Remove reader");
            sorter.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);

            page.navigate("#/streams/post/failed/dead-letters");
            page.click("Replay dead letters");
            page.awaitText("Replayed ");
            page.awaitText("No pending dead letters");
            client.administration()
                    .deleteScopeRecursively("post")
                    .ignoreElement()
                    .blockingAwait();
        }
    }

    @Test
    void showsLagAndResetsReaderGroup() throws Exception {
        page.navigate("#/groups");
        page.await("document.querySelector('tbody a')?.innerText === 'shop/kitchen'");
        page.verifyView("groups");
        page.navigate("#/groups/shop/billing");
        page.await("[...document.querySelectorAll('td')].some(cell => cell.innerText === 'till-1')");
        page.navigate("#/groups/shop/kitchen");
        page.awaitText("No active readers.");
        page.click("Reset position");
        page.select("earliest", "time");
        page.fill("time", "2020-01-01T00:00");
        page.click("Preview reset");
        page.awaitText("Reset the group");
        page.fill("time", "2020-01-02T00:00");
        page.await("!document.body.innerText.includes('Reset the group')");
        page.select("time", "latest");
        page.click("Preview reset");
        page.await("[...document.querySelectorAll('td')].some(cell => cell.innerText.startsWith('skip '))");
        page.verifyView("group");
        page.click("Reset the group");
        page.await("!document.body.innerText.includes('Reset preview')");

        page.navigate("#/groups");
        page.click("New reader group");
        page.fill("scope", "shop");
        page.fill("name", "archive");
        page.fill("streams", "shop/stock shop/payments");
        page.click("Create group");
        page.await("location.hash === '#/groups/shop/archive'");
        page.awaitText("caught up");
        page.click("Delete this group");
        page.click("Delete group");
        page.await("location.hash === '#/groups'");
    }

    @Test
    void managesTransactionsAndTables() throws Exception {
        UUID transaction = shop.client()
                .writer(ShopWorkload.ORDERS, Serializers.utf8())
                .begin()
                .blockingGet()
                .id();
        page.navigate("#/streams/shop/orders/transactions");
        page.awaitText(transaction.toString());
        page.verifyView("transactions");
        page.click("Abort");
        page.awaitText("aborted");

        page.navigate("#/tables");
        page.click("New table");
        page.fill("scope", "shop");
        page.fill("name", "prices");
        page.fill("primary", "4");
        page.click("Create table");
        page.awaitText("The table is empty.");
        page.click("Put an entry");
        page.fill("key", "milk");
        page.fill("text", "1.20");
        page.click("Put");
        page.await("document.querySelector('td code')?.innerText === 'milk'");
        page.verifyView("table");
        page.evaluate("fetch('/v1/scopes/shop/kvtables/prices/entries/milk', {method: 'PUT', body: '1.35'})");
        page.awaitText("1.35");
        page.click("Remove");
        page.awaitText("The table is empty.");
    }

    @Test
    void searchesLargeNumberOfStreams() throws Exception {
        Administration admin = shop.client().administration();
        admin.createScope("many").ignoreElement().blockingAwait();
        Flowable.range(0, MANY_STREAMS)
                .flatMapSingle(
                        i -> admin.createStream(
                                new StreamName("many", "s" + (MANY_STREAMS + i)), StreamConfiguration.fixed(1)),
                        false,
                        CREATE_CONCURRENCY)
                .ignoreElements()
                .blockingAwait();
        page.navigate("#/streams?text=many");
        page.click("Show up to 1000");
        page.await("document.querySelectorAll('tbody tr').length === 1000");
        page.navigate("#/streams?text=s1999");
        page.await("document.querySelectorAll('tbody tr').length === 10"
                + " && [...document.querySelectorAll('td.number')].every(cell => cell.innerText !== '')");
        Object requestCount = page.evaluate("new Set(performance.getEntriesByType('resource').map(one => one.name)"
                + ".filter(name => name.endsWith('/segments'))).size");
        assertThat((Integer) requestCount).isLessThan(MAX_VISIBLE_ROWS);
        page.navigate("#/streams?text=shop");
        page.await("document.querySelectorAll('tbody tr').length === 4"
                + " && [...document.querySelectorAll('td.number')].every(cell => cell.innerText !== '')");
        page.verifyView("streams");
    }
}
