/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClosedException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Delivery;
import io.headrace.client.GroupEvent;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.server.SubscriberAwaiter;
import io.headrace.server.cli.session.ContextStore;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.text.Console;
import io.reactivex.rxjava3.disposables.Disposable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the reader group, table and server-wide commands. */
@Tag("long")
final class GroupCommandsTest extends CommandTest {
    @Test
    void describesAndResetsGroup() {
        String stream = createStream("a", 1, "one", "two", "three");
        String group = scope + "/g";
        ok("reader-group create " + group + " " + stream);
        assertThat(ok("reader-group list " + scope).out()).isEqualTo("GROUP\n" + group + "\n");
        JsonObject before = ok("reader-group describe -o json " + group).json();
        assertThat(before.getInteger("unreadBytes")).isEqualTo(35);
        assertThat(before.getInteger("unreadEvents")).isEqualTo(3);
        assertThat(before.getBoolean("unreadEventsAreExact")).isTrue();
        assertThat(before.getInteger("readers")).isZero();
        assertThat(before.getDouble("secondsBehind")).isBetween(0.0, 600.0);
        assertThat(before.getJsonArray("pendingCheckpoints")).isEmpty();

        JsonObject planned =
                ok("reader-group reset --dry-run --to latest -o json " + group).json();
        assertThat(planned.getInteger("unreadBytes")).isEqualTo(35);
        assertThat(planned.getInteger("unreadBytesThen")).isZero();
        assertThat(unread(group)).isEqualTo(35);
        assertThat(ok("reader-group reset --to latest " + group).out()).contains("skips 35 B");
        assertThat(unread(group)).isZero();
        assertThat(ok("reader-group describe " + group).out()).contains("caught up");
        ok("reader-group reset --to earliest " + group);
        assertThat(unread(group)).isEqualTo(35);
        ok("reader-group reset --to time:2100-01-01T00:00:00Z " + group);
        assertThat(unread(group)).isZero();
        ok("reader-group reset --to time:2000-01-01T00:00:00Z " + group);
        assertThat(unread(group)).isEqualTo(35);
        ok("stream seal " + stream);
        ok("reader-group reset --to latest " + group);
        assertThat(unread(group)).isZero();

        assertThat(fails("reader-group describe " + scope + "/f")).contains("did you mean " + group + "?");
        ok("reader-group delete " + group);
        assertThat(fails("reader-group delete " + group)).contains("reader group " + group + " does not exist");
    }

    /** Covers a truncated stream, a deleted stream and a recreated stream. */
    @Test
    void describesAndResetsGroupWithDeletedData() {
        String kept = createStream("a", 1, "one", "two");
        String deleted = createStream("b", 1, "three");
        String recreated = createStream("c", 1, "four");
        String group = scope + "/g";
        ok("reader-group create " + group + " " + kept + " " + deleted + " " + recreated);
        ok("stream update " + kept + " --segments 2");
        ok("stream truncate " + kept + " --before latest");
        ok("five\n", "write", kept);
        for (String stream : List.of(deleted, recreated)) {
            ok("stream seal " + stream);
            ok("stream delete " + stream);
        }
        ok("stream create " + recreated);
        ok("six\n", "write", recreated);
        JsonObject described = ok("reader-group describe -o json " + group).json();
        assertThat(described.getInteger("unreadEvents")).isEqualTo(2);
        assertThat(described.getJsonArray("missing"))
                .extracting(missing -> ((JsonObject) missing).getString("deleted"))
                .containsExactly("EVENTS", "STREAM", "FORMER_STREAM");
        assertThat(ok("reader-group describe " + group).out()).contains("  unread events\n", "since recreated");
        assertThat(ok("reader-group reset --dry-run --to current " + group).out())
                .contains("no change", "drops the deleted stream");
        for (String position : List.of("current", "latest", "earliest")) {
            ok("reader-group reset --to " + position + " " + group);
            JsonObject now = ok("reader-group describe -o json " + group).json();
            assertThat(now.getInteger("unreadEvents")).as(position).isEqualTo(position.equals("latest") ? 0 : 2);
            assertThat(now.getJsonArray("missing")).as(position).hasSize(position.equals("current") ? 1 : 0);
            assertThat(now.getJsonArray("streams")).containsExactly(kept, recreated);
        }
        for (String stream : List.of(kept, recreated)) {
            ok("stream seal " + stream);
            ok("stream delete " + stream);
        }
        assertThat(fails("reader-group reset --to earliest " + group))
                .contains("all streams of the group were deleted", "headrace reader-group delete " + group);
    }

    private int unread(String group) {
        return ok("reader-group describe -o json " + group).json().getInteger("unreadBytes");
    }

    @Test
    void describesAndRemovesReader() throws InterruptedException {
        String stream = createStream("a", 1, "one", "two");
        ok("reader-group create " + scope + "/g " + stream);
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            ReaderGroup group = client.readerGroups(scope).group("g");
            TestSubscriber<Delivery<String>> stuck = group.reader("stuck", Serializers.utf8())
                    .with(ConsumerOptions.defaults().withKeyOrder(false))
                    .deliveries()
                    .test();
            SubscriberAwaiter.await(stuck, 2).values().get(0).ack();
            eventually(
                    () -> describe().getJsonArray("segments").getJsonObject(0).getLong("committedOffset") == 11);
            JsonObject member = describe().getJsonArray("members").getJsonObject(0);
            assertThat(member.getString("reader")).isEqualTo("stuck");
            assertThat(member.getInstant("lastHeartbeat")).isInThePast();

            assertThat(fails("reader-group remove-reader " + scope + "/g other"))
                    .contains("reader other is not a member", "its readers are [stuck]");
            ok("reader-group remove-reader " + scope + "/g stuck");
            stuck.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class);
            assertThat(group.reader("next", Serializers.utf8())
                            .deliveries()
                            .blockingFirst()
                            .value())
                    .isEqualTo("two");
        }
    }

    @Test
    void createsGroupThatApplicationAcceptsWithDefaultSettings() {
        String stream = createStream("a", 1);
        ok("reader-group create " + scope + "/g " + stream);
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            ReaderGroups groups = client.readerGroups(scope);
            ReaderGroupConfiguration defaults = ReaderGroupConfiguration.of(StreamName.of(stream));
            assertThat(groups.create("g", defaults).blockingGet()).isFalse();
            assertThat(groups.group("g").configuration().blockingGet().retention())
                    .isEqualTo(Retention.BY_CHECKPOINT);
            assertThatThrownBy(groups.create("g", defaults.withRetention(Retention.BY_USER))::blockingGet)
                    .hasMessageContaining("retention BY_CHECKPOINT instead of BY_USER");
        }
    }

    @Test
    void reportsReaderThatBlocksCheckpoint() {
        String stream = createStream("a", 1, "one");
        ok("reader-group create " + scope + "/g " + stream);
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            ReaderGroup group = client.readerGroups(scope).group("g");
            // This reader never acknowledges checkpoints.
            TestSubscriber<GroupEvent<String>> slow = group.reader("slow", Serializers.utf8())
                    .eventsAndCheckpoints()
                    .test();
            SubscriberAwaiter.await(slow, 1).assertValueCount(1);
            Disposable checkpoint = group.checkpoint("c").subscribe(done -> {}, cause -> {});
            JsonObject described = eventually(
                    "a pending checkpoint",
                    this::describe,
                    state -> !state.getJsonArray("pendingCheckpoints").isEmpty());
            assertThat(described.getJsonArray("segments"))
                    .extracting(segment -> ((JsonObject) segment).getString("reader"))
                    .containsExactly("slow");
            assertThat(described.getJsonArray("pendingCheckpoints"))
                    .containsExactly(new JsonObject().put("checkpoint", "c").put("waitsFor", "slow"));
            checkpoint.dispose();
            slow.cancel();
        }
    }

    private JsonObject describe() {
        return ok("reader-group describe -o json " + scope + "/g").json();
    }

    @Test
    void putsAndRemovesTableEntries() {
        String table = scope + "/t";
        ok("scope create " + scope);
        ok("kvt create " + table + " --partitions 2 --key-bytes 8");
        String group = TableSegmentFixture.ofGroup(scope, "billing");
        TableSegmentFixture.create(server, group);
        assertThat(ok("kvt list " + scope).out()).isEqualTo("TABLE\n" + table + "\n");
        assertThat(ok("kvt segments " + scope).out()).isEqualTo("SEGMENT\n" + group + "\n");
        assertThat(ok("kvt describe " + table).out()).containsPattern("(?m)^id +[-0-9a-f]{36}\npartitions +2$");
        String version = ok("kvt put -o json " + table + " apple 3").json().getString("version");
        ok("kvt put " + table + " pear 4");
        assertThat(fails("kvt put --if-absent " + table + " apple 5")).contains("nothing was changed");
        ok("kvt put --if-version " + version + " " + table + " apple 6");
        assertThat(fails("kvt remove --if-version " + version + " " + table + " apple"))
                .contains("nothing was changed");
        assertThat(ok("kvt get " + table + " apple").out()).isEqualTo("6\n");
        assertThat(ok("kvt scan -o json " + table).jsonLines())
                .extracting(entry -> entry.getString("key") + "=" + entry.getString("value"))
                .containsExactly("apple=6", "pear=4");
        assertThat(ok("kvt scan --prefix p " + table).out())
                .startsWith("KEY ")
                .contains("pear")
                .doesNotContain("apple");
        assertThat(ok("kvt watch --from b --to p --limit 3 " + table).out())
                .isEqualTo("start of snapshot\nput pear 4\nend of snapshot\n");
        assertThat(ok("kvt watch -o json --prefix a --limit 3 " + table).jsonLines())
                .extracting(change -> change.getString("type"))
                .containsExactly("snapshotStart", "put", "snapshotEnd");
        assertThat(failsWithUsageError("kvt watch --prefix a --to b " + table)).contains("cannot be combined");
        ok("kvt remove " + table + " apple");
        assertThat(fails("kvt get " + table + " apple")).contains("key apple does not exist", "headrace kvt scan");
        assertThat(failsWithUsageError("kvt get " + table + " pomegranate")).contains("11 bytes", "8");
        ok("kvt delete " + table);
        assertThat(fails("kvt get " + table + " apple"))
                .contains(table + " does not exist", "headrace kvt list " + scope);
    }

    @Test
    void acceptsTableKeysInPrintedFormat() throws Exception {
        String table = scope + "/longs";
        ok("scope create " + scope);
        ok("kvt create " + table + " --key-bytes 8");
        Path file = Files.writeString(data.resolve("a"), "one two");
        List<String> keys = List.of(
                "\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x80",
                "-5",
                "..",
                "a/../b",
                "é",
                "@" + file.getFileName(),
                "a\\\\b");
        for (String key : keys) {
            ok("", "kvt", "put", table, "--", key, "@" + file);
        }
        assertThat(ok("kvt scan -o json " + table).jsonLines())
                .extracting(entry -> entry.getString("key"))
                .containsExactlyInAnyOrderElementsOf(keys);
        assertThat(ok("kvt scan -o json " + table + " --prefix \\x00").jsonLines())
                .hasSize(1);
        for (String key : keys) {
            assertThat(ok("", "kvt", "get", table, "--", key).out()).isEqualTo("@" + file + "\n");
            ok("", "kvt", "remove", table, "--", key);
        }
        assertThat(ok("kvt scan " + table).err()).contains("no matching entries");
    }

    @Test
    void showsLongTermStorageStatus() {
        JsonObject tier = ok("tier -o json").json();
        assertThat(tier.getString("state")).isEqualTo("running");
        assertThat(tier.getString("address")).startsWith("file:");
        assertThat(ok("tier").out()).contains("backlog limit ", "inline data ", "problem ");
        environment.put("HEADRACE_HTTP", server.controller().getAuthority());
        assertThat(fails("tier")).contains("--http HOST:PORT");
    }

    @Test
    void addsSelectsAndRemovesContexts() {
        environment.put("HOME", data.resolve(scope).toString());
        environment.put("HEADRACE_CONTROLLER", "127.0.0.1:1");
        String controller = server.controller().getAuthority();
        assertThat(ok("context list").err()).contains("headrace context add");
        assertThat(ok("context add here --controller " + controller).out()).contains("as the current context");
        assertThat(ok("context add there --controller 127.0.0.1:1").out()).contains("headrace context use there");
        assertThat(ok("scope list --context here").out()).startsWith("SCOPE");
        assertThat(fails("scope list --context thee")).contains("did you mean there?", "headrace context list");
        environment.put("HEADRACE_CONTEXT", "there");
        environment.remove("HEADRACE_CONTROLLER");
        // Resolve directly because run() would set a default controller.
        assertThat(resolveControllers()).isEqualTo("127.0.0.1:1");
        environment.remove("HEADRACE_CONTEXT");
        assertThat(resolveControllers()).isEqualTo(controller);
        environment.put("HEADRACE_CONTROLLER", controller);
        ok("context use there");
        assertThat(ok("context list -o json").jsonLines())
                .extracting(context -> context.getString("name") + context.getBoolean("current"))
                .containsExactly("herefalse", "theretrue");
        ok("context remove there");
        assertThat(fails("context use there")).contains("context there does not exist");
        assertThat(failsWithUsageError("context add there --controller nowhere"))
                .contains("HOST:PORT");
    }

    private String resolveControllers() {
        return ContextStore.of(new Console(System.in, System.out, System.err, environment))
                .resolve(null, null, null, Identity.NONE)
                .controllers();
    }

    @Test
    void reportsBenchmarkResults() {
        JsonObject write = ok("bench write --seconds 1 --rate 200 -o json").json();
        assertThat(write.getInteger("events")).isBetween(100, 201);
        assertThat(write.getDouble("p99Millis")).isPositive();
        assertThat(ok("bench end-to-end --seconds 1 --rate 200 --segments 2").out())
                .contains("events per second ", "p99.9", "max", "█");
        assertThat(ok("bench read --events 1000 -o json").json().getInteger("events"))
                .isEqualTo(1000);
        assertThat(ok("scope list").out()).doesNotContain("bench");
        assertThat(failsWithUsageError("bench write --size 1")).contains("--size");
        assertThat(failsWithUsageError("bench write --size 10 --payload json")).contains("--size does not apply");
    }

    @Test
    void includesSubcommandsAndOptionsInCompletion() {
        assertThat(ok("completion").out()).contains("reader-group", "end-to-end", "--key-separator", "complete -F");
    }
}
