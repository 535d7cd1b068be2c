/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CreateScopeStatus;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.ListStatus;
import io.headrace.engine.streams.api.StreamReply.NamePage;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.api.TableConfiguration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ScopeLifecycleTest {

    @Test
    void createsAndDeletesScope() {
        StreamsHarness rig = new StreamsHarness();
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SCOPE_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.CheckScopeExists("s"))).isEqualTo(new Exists(false));
        assertThat(rig.execute(new StreamCommand.CreateScope("s"))).isEqualTo(CreateScopeStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.CreateScope("s"))).isEqualTo(CreateScopeStatus.SCOPE_EXISTS);
        assertThat(rig.execute(new StreamCommand.CheckScopeExists("s")))
                .matches(reply -> reply instanceof Exists found && found.exists() && found.scopeId() != null);
        rig.execute(createStream(S, 1));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SCOPE_NOT_EMPTY);
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.CreateScope("s"))).isEqualTo(CreateScopeStatus.SUCCESS);
    }

    @Test
    void createsNamesWithUnderscoresOnlyAfterUpgrade() {
        StreamsHarness rig = withStream(1);
        StreamConfiguration settings = fixed(1);
        ReaderGroupConfiguration group = ReaderGroupConfiguration.forStreams(new UUID(1, 2), 0, S);
        List<StreamCommand> commands = List.of(
                new StreamCommand.CreateScope("a_b"),
                new StreamCommand.CreateStream(new StreamName("s", "a_b"), settings),
                new StreamCommand.CreateStream(new StreamName("s", "_RGc_d"), settings),
                new StreamCommand.CreateTable("s", "a_b", new TableConfiguration(2, 4, 3, 77)),
                new StreamCommand.CreateReaderGroup("s", "a_b", group));
        for (StreamCommand command : commands) {
            assertThat(rig.execute(command))
                    .isInstanceOfSatisfying(
                            StreamReply.Failed.class,
                            failed -> assertThat(failed.message()).contains("finish the upgrade"));
        }

        rig.machine.setUpgraded(() -> true);
        assertThat(commands)
                .allSatisfy(
                        command -> assertThat(rig.execute(command)).asString().contains("SUCCESS"));
    }

    @Test
    void validatesScopeNames() {
        StreamsHarness rig = new StreamsHarness();
        for (String name : List.of("a b", "a_kvtable", "é", "", "x".repeat(256), "__a")) {
            assertThat(rig.execute(new StreamCommand.CreateScope(name)))
                    .isEqualTo(CreateScopeStatus.INVALID_SCOPE_NAME);
        }
        for (String name : List.of("_abc", "a.b-c1", "x".repeat(255))) {
            assertThat(rig.execute(new StreamCommand.CreateScope(name))).isEqualTo(CreateScopeStatus.SUCCESS);
        }
    }

    @Test
    void createsUndeletableSystemScope() {
        StreamsHarness rig = new StreamsHarness();
        assertThat(((NamePage) rig.execute(new StreamCommand.ListScopes("", 10))).names())
                .containsExactly("_system");
        assertThat(rig.execute(new StreamCommand.DeleteScope("_system"))).isEqualTo(DeleteScopeStatus.FAILURE);
        rig.crash();
        assertThat(((NamePage) rig.execute(new StreamCommand.ListScopes("", 10))).names())
                .containsExactly("_system");
    }

    @Test
    void listsScopesAndStreamsInPages() {
        StreamsHarness rig = new StreamsHarness();
        List<String> scopes = new ArrayList<>(List.of("_system"));
        for (int i = 1000; i < 2100; i++) {
            rig.execute(new StreamCommand.CreateScope("n" + i));
            scopes.add("n" + i);
        }
        assertThat(readAllPages(rig, token -> new StreamCommand.ListScopes(token, 5_000), 2))
                .isEqualTo(scopes);
        rig.execute(new StreamCommand.CreateScope("s"));
        for (int i = 0; i < 5; i++) {
            rig.execute(createStream(new StreamName("s", "a" + i), 1));
        }
        assertThat(readAllPages(rig, token -> new StreamCommand.ListStreams("s", token, 3), 4))
                .containsExactly("_MARKa0", "_MARKa1", "_MARKa2", "_MARKa3", "_MARKa4", "a0", "a1", "a2", "a3", "a4");
        assertThat(rig.execute(new StreamCommand.ListStreams("none", "", 10)))
                .isEqualTo(new NamePage(ListStatus.SCOPE_NOT_FOUND, List.of(), ""));
    }

    /** Follows continuation tokens until a page is empty, as clients do. */
    private static List<String> readAllPages(
            StreamsHarness rig, Function<String, StreamCommand> query, int expectedPages) {
        List<String> all = new ArrayList<>();
        String token = "";
        for (int pages = 0; ; pages++) {
            NamePage page = (NamePage) rig.execute(query.apply(token));
            if (page.names().isEmpty()) {
                assertThat(pages).isEqualTo(expectedPages);
                return all;
            }
            assertThat(page.token()).isNotEmpty().isNotEqualTo(token);
            token = page.token();
            all.addAll(page.names());
        }
    }

    @Test
    void listsStreamsByTag() {
        StreamsHarness rig = withStream(1);
        StreamName b = new StreamName("s", "b");
        rig.execute(new StreamCommand.UpdateStream(S, tagged("t1", "t2")));
        rig.execute(new StreamCommand.CreateStream(b, tagged("t1")));
        assertThat(tagList(rig, "t1")).containsExactly("a", "b");
        assertThat(tagList(rig, "t2")).containsExactly("a");
        assertThat(tagList(rig, "T1")).isEmpty();
        assertThat(current(rig, S)).containsExactly("0@0");
        rig.execute(new StreamCommand.UpdateStream(S, tagged("t3")));
        rig.crash();
        assertThat(tagList(rig, "t1")).containsExactly("b");
        assertThat(tagList(rig, "t3")).containsExactly("a");
        rig.execute(new StreamCommand.SealStream(b));
        rig.execute(new StreamCommand.DeleteStream(b));
        assertThat(tagList(rig, "t1")).isEmpty();
        assertThat(rig.execute(new StreamCommand.ListStreamsForTag("none", "t", "", 10)))
                .isEqualTo(new NamePage(ListStatus.SCOPE_NOT_FOUND, List.of(), ""));
    }

    private static StreamConfiguration tagged(String... tags) {
        return fixed(1).withTags(new TreeSet<>(List.of(tags)));
    }

    private static List<String> tagList(StreamsHarness rig, String tag) {
        return ((NamePage) rig.execute(new StreamCommand.ListStreamsForTag("s", tag, "", 10))).names();
    }

    @Test
    void deletesScopeRecursively() {
        StreamsHarness rig = withStream(2);
        assertThat(rig.execute(new StreamCommand.DeleteScopeRecursive("none"))).isEqualTo(DeleteScopeStatus.SUCCESS);
        rig.execute(new StreamCommand.CreateReaderGroup(
                "s", "g", ReaderGroupConfiguration.forStreams(new UUID(1, 1), 2, S, new StreamName("s", "missing"))));
        rig.execute(createStream(new StreamName("s", "b"), 1));
        rig.execute(new StreamCommand.CreateTransaction(S, 20_000));
        StreamsHarness.ReplyCaptor<StreamReply> creating = rig.submit(createStream(new StreamName("s", "c"), 1));
        StreamsHarness.ReplyCaptor<StreamReply> first = rig.submit(new StreamCommand.DeleteScopeRecursive("s"));
        StreamsHarness.ReplyCaptor<StreamReply> second = rig.submit(new StreamCommand.DeleteScopeRecursive("s"));
        assertThat(rig.execute(createStream(new StreamName("s", "d"), 1)))
                .isEqualTo(CreateStreamStatus.SCOPE_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.CreateScope("s"))).isEqualTo(CreateScopeStatus.SCOPE_EXISTS);
        rig.runUntilIdle();
        assertThat(creating.reply).isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(first.reply).isEqualTo(DeleteScopeStatus.SUCCESS);
        assertThat(second.reply).isEqualTo(DeleteScopeStatus.SUCCESS);
        assertThat(rig.store.segments).isEmpty();
        assertThat(rig.execute(new StreamCommand.CheckScopeExists("s"))).isEqualTo(new Exists(false));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, 2));
        assertThat(current(rig, S)).containsExactly("2@0", "3@0");
    }

    @Test
    void deletesTableSegmentsOfClientsDespiteCrashAtAnyStep() {
        for (int crashAfter = 1; ; crashAfter++) {
            StreamsHarness rig = withTableSegments(true);
            rig.crashAt = rig.steps + crashAfter;
            rig.submit(new StreamCommand.DeleteScopeRecursive("s"));
            rig.runUntilIdle();

            assertThat(rig.execute(new StreamCommand.CheckScopeExists("s"))).isEqualTo(new Exists(false));
            assertThat(rig.store.segments).containsOnlyKeys("s2/g_kvtable/0.#epoch.0");
            if (rig.steps < rig.crashAt) {
                break;
            }
        }
    }

    @Test
    void keepsTableSegmentsOfClientsUntilAllNodesAreUpgraded() {
        StreamsHarness rig = withTableSegments(false);

        assertThat(rig.execute(new StreamCommand.DeleteScopeRecursive("s"))).isEqualTo(DeleteScopeStatus.SUCCESS);

        assertThat(rig.segmentCalls).noneMatch(call -> call.command() instanceof SegmentCommand.ListTableSegments);
    }

    /** Spreads the segments over two partitions, each of which needs several steps to list them. */
    private static StreamsHarness withTableSegments(boolean isUpgraded) {
        StreamsHarness rig = withStream(1);
        rig.store.partitionOf = name -> name.charAt(name.length() - 1) % 2;
        rig.machineSetup = machine -> {
            machine.setUpgraded(() -> isUpgraded);
            machine.setSegmentsPartitions(List.of("0", "1"));
        };
        rig.machineSetup.accept(rig.machine);
        for (int i = 0; i < 6; i++) {
            rig.store.execute(new SegmentCommand.CreateTable("s/index/" + i, 0, 0));
        }
        for (String scope : List.of("s", "s2")) {
            rig.store.execute(new SegmentCommand.CreateTable(scope + "/g_kvtable/0.#epoch.0", 0, 0));
        }
        return rig;
    }

    /**
     * Stream workflows wait for mark streams, reader group workflows for streams, and scope workflows for all of these.
     */
    @Test
    void doesNotDeadlockAtConcurrencyLimit() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withMaxRuns(2));
        List<StreamsHarness.ReplyCaptor<StreamReply>> created = new ArrayList<>();
        List<StreamsHarness.ReplyCaptor<StreamReply>> deleted = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            rig.execute(new StreamCommand.CreateScope("s" + i));
        }
        for (int i = 0; i < 9; i++) {
            StreamName stream = new StreamName("s" + i, "a");
            created.add(rig.submit(createStream(stream, 1)));
            created.add(rig.submit(new StreamCommand.CreateReaderGroup(
                    stream.scope(), "g", ReaderGroupConfiguration.forStreams(new UUID(1, i), 1, stream))));
        }
        rig.runUntilIdle();
        assertThat(created).allMatch(StreamsHarness.ReplyCaptor::isDone);
        // Mark streams give the longest chains of workflows.
        rig.rows(Row.StreamRow.class)
                .forEach(row -> rig.submit(new StreamCommand.GetHead(row.name().mark())));
        rig.runUntilIdle();
        assertThat(rig.store.segments).hasSize(9 * 4);
        for (int i = 0; i < 9; i++) {
            deleted.add(rig.submit(new StreamCommand.DeleteScopeRecursive("s" + i)));
        }
        rig.runUntilIdle();
        assertThat(deleted).extracting(captor -> captor.reply).containsOnly(DeleteScopeStatus.SUCCESS);
        assertThat(rig.store.segments).isEmpty();
    }
}
