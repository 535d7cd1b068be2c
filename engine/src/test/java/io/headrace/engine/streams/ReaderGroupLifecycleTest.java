/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.NamePage;
import io.headrace.engine.streams.api.StreamReply.ReaderGroup;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupCreated;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupUpdated;
import io.headrace.engine.streams.api.StreamReply.Subscribers;
import io.headrace.engine.streams.api.StreamReply.SubscribersStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateReaderGroupStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReaderGroupLifecycleTest {
    private static final UUID ID = new UUID(1, 2);
    private static final StreamName B = new StreamName("s", "b");

    private static ReaderGroupConfiguration configuration(int retentionType, StreamName... streams) {
        return ReaderGroupConfiguration.forStreams(ID, retentionType, streams);
    }

    private static ReaderGroupCreated create(StreamsHarness rig, String group, ReaderGroupConfiguration configuration) {
        return (ReaderGroupCreated) rig.execute(new StreamCommand.CreateReaderGroup("s", group, configuration));
    }

    private static List<String> subscribers(StreamsHarness rig, StreamName stream) {
        return ((Subscribers) rig.execute(new StreamCommand.ListSubscribers(stream))).subscribers();
    }

    private static ReaderGroupUpdated update(StreamsHarness rig, ReaderGroupConfiguration configuration) {
        return (ReaderGroupUpdated) rig.execute(new StreamCommand.UpdateReaderGroup("s", "g", configuration));
    }

    @Test
    void rejectsGroupOfTooManyStreamsWithRemedy() {
        StreamName[] streams = IntStream.range(0, 10_000)
                .mapToObj(i -> new StreamName("shop", new UUID(0, i).toString()))
                .toArray(StreamName[]::new);

        assertThat(withStream(1).execute(new StreamCommand.CreateReaderGroup("s", "g", configuration(0, streams))))
                .isInstanceOfSatisfying(
                        StreamReply.Failed.class,
                        failed -> assertThat(failed.message()).contains("exceed 768 KiB", "combined stream"));
    }

    @Test
    void createsReaderGroup() {
        StreamsHarness rig = withStream(1);
        ReaderGroupConfiguration stored = configuration(0, S);
        assertThat(create(rig, "g", stored)).isEqualTo(new ReaderGroupCreated(CreateReaderGroupStatus.SUCCESS, stored));
        assertThat(create(rig, "g", configuration(1, S, B)).configuration()).isEqualTo(stored);
        assertThat(create(rig, "b_kvtable", stored).status()).isEqualTo(CreateReaderGroupStatus.INVALID_RG_NAME);
        assertThat(create(rig, "_g", stored).status()).isEqualTo(CreateReaderGroupStatus.INVALID_RG_NAME);
        assertThat(rig.execute(new StreamCommand.CreateReaderGroup("none", "g", stored)))
                .isEqualTo(new ReaderGroupCreated(CreateReaderGroupStatus.SCOPE_NOT_FOUND, null));
        assertThat(create(rig, "h", configuration(7, S)).status()).isEqualTo(CreateReaderGroupStatus.FAILURE);
        assertThat(((NamePage) rig.execute(new StreamCommand.ListStreams("s", "", 100))).names())
                .containsExactly("_MARK_RGg", "_MARKa", "_RGg", "a");
        assertThat(rig.store.get("s/_RGg/0.#epoch.0").rolloverBytes).isEqualTo(4 << 20);
        rig.crash();
        assertThat(rig.execute(new StreamCommand.GetReaderGroup("s", "g")))
                .isEqualTo(new ReaderGroup(ReaderGroupStatus.SUCCESS, stored));
        assertThat(rig.execute(new StreamCommand.GetReaderGroup("s", "none")))
                .isEqualTo(new ReaderGroup(ReaderGroupStatus.RG_NOT_FOUND, null));
        assertThat(rig.execute(new StreamCommand.GetReaderGroup("none", "g")))
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.NOT_FOUND));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s")))
                .isEqualTo(StreamReply.DeleteScopeStatus.SCOPE_NOT_EMPTY);
    }

    @Test
    void listsReaderGroupsAcrossScopes() {
        StreamsHarness rig = withStream(1);
        rig.execute(new StreamCommand.CreateScope("r"));
        for (String scope : List.of("s", "r")) {
            for (String group : List.of("h", "g")) {
                rig.execute(new StreamCommand.CreateReaderGroup(scope, group, configuration(0, S)));
            }
        }
        assertThat(rig.execute(new StreamCommand.ListReaderGroups("", 3)))
                .isEqualTo(new StreamReply.ReaderGroupNames(List.of("r/g", "r/h", "s/g")));
        assertThat(rig.execute(new StreamCommand.ListReaderGroups("r/g", 4)))
                .isEqualTo(new StreamReply.ReaderGroupNames(List.of("r/h", "s/g", "s/h")));
    }

    @Test
    void assignsIdIfMissing() {
        StreamsHarness rig = withStream(1);
        ReaderGroupConfiguration requested = ReaderGroupConfiguration.forStreams(ReaderGroupConfiguration.NO_ID, 0, S)
                .with(ReaderGroupConfiguration.NO_ID, 5);
        assertThat(create(rig, "g", requested).configuration())
                .isInstanceOfSatisfying(ReaderGroupConfiguration.class, stored -> {
                    assertThat(stored.id()).isNotEqualTo(ReaderGroupConfiguration.NO_ID);
                    assertThat(stored.generation()).isZero();
                });
    }

    @Test
    void updatesConfigurationAndSubscriptions() {
        StreamsHarness rig = withStream(1);
        rig.execute(StreamsFixtures.createStream(B, 1));
        assertThat(update(rig, configuration(0, S)).status()).isEqualTo(UpdateReaderGroupStatus.RG_NOT_FOUND);
        create(rig, "g", configuration(0, S));
        assertThat(subscribers(rig, S)).isEmpty();
        assertThat(update(rig, configuration(2, S)))
                .isEqualTo(new ReaderGroupUpdated(UpdateReaderGroupStatus.SUCCESS, 1));
        assertThat(subscribers(rig, S)).containsExactly("s/g");
        assertThat(update(rig, configuration(2, S)).status()).isEqualTo(UpdateReaderGroupStatus.INVALID_CONFIG);
        assertThat(update(rig, configuration(2, S).with(new UUID(9, 9), 1)).status())
                .isEqualTo(UpdateReaderGroupStatus.INVALID_CONFIG);
        assertThat(update(rig, configuration(2, B).with(ID, 1)).generation()).isEqualTo(2);
        assertThat(subscribers(rig, S)).isEmpty();
        assertThat(subscribers(rig, B)).containsExactly("s/g");
        rig.crash();
        assertThat(update(rig, configuration(0, B).with(ID, 2)).generation()).isEqualTo(3);
        assertThat(subscribers(rig, B)).isEmpty();
        StreamsHarness.ReplyCaptor<StreamReply> running = rig.submit(new StreamCommand.UpdateReaderGroup(
                "s", "g", configuration(1, B).with(ID, 3)));
        StreamsHarness.ReplyCaptor<StreamReply> same = rig.submit(new StreamCommand.UpdateReaderGroup(
                "s", "g", configuration(1, B).with(ID, 3)));
        StreamsHarness.ReplyCaptor<StreamReply> other = rig.submit(new StreamCommand.UpdateReaderGroup(
                "s", "g", configuration(1, S).with(ID, 3)));
        rig.runUntilIdle();
        assertThat(running.reply).isEqualTo(new ReaderGroupUpdated(UpdateReaderGroupStatus.SUCCESS, 4));
        assertThat(same.reply).isEqualTo(running.reply);
        assertThat(other.reply).isEqualTo(new ReaderGroupUpdated(UpdateReaderGroupStatus.FAILURE, 0));
    }

    @Test
    void deletesReaderGroup() {
        StreamsHarness rig = withStream(1);
        create(rig, "g", configuration(2, S));
        assertThat(subscribers(rig, S)).containsExactly("s/g");
        assertThat(rig.execute(new StreamCommand.DeleteReaderGroup("s", "g", new UUID(9, 9))))
                .isEqualTo(DeleteReaderGroupStatus.RG_NOT_FOUND);
        StreamsHarness.ReplyCaptor<StreamReply> deleted = rig.submit(new StreamCommand.DeleteReaderGroup("s", "g", ID));
        StreamsHarness.ReplyCaptor<StreamReply> again = rig.submit(
                new StreamCommand.CreateReaderGroup("s", "g", ReaderGroupConfiguration.forStreams(new UUID(3, 3), 0)));
        rig.runUntilIdle();
        assertThat(deleted.reply).isEqualTo(DeleteReaderGroupStatus.SUCCESS);
        assertThat(again.reply)
                .isInstanceOfSatisfying(
                        ReaderGroupCreated.class,
                        r -> assertThat(r.status()).isEqualTo(CreateReaderGroupStatus.SUCCESS));
        assertThat(subscribers(rig, S)).isEmpty();
        assertThat(rig.store.segments).containsKey("s/_RGg/1.#epoch.0").doesNotContainKey("s/_RGg/0.#epoch.0");
        assertThat(rig.execute(new StreamCommand.DeleteReaderGroup("s", "g", ID)))
                .isEqualTo(DeleteReaderGroupStatus.RG_NOT_FOUND);
    }

    @Test
    void createsGroupForMissingStream() {
        StreamsHarness rig = withStream(1);
        assertThat(create(rig, "g", configuration(2, S, B)).status()).isEqualTo(CreateReaderGroupStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.ListSubscribers(B)))
                .isEqualTo(new Subscribers(SubscribersStatus.STREAM_NOT_FOUND, List.of(), List.of()));
    }

    @Test
    void validatesSubscriberCutUpdates() {
        StreamsHarness rig = withStream(2);
        create(rig, "g", configuration(2, S));
        assertThat(updateCut(rig, S, "s/g", ID, 0, cut(0, 5, 1, 5))).isEqualTo(UpdateSubscriberStatus.SUCCESS);
        assertThat(updateCut(rig, S, "s/g", ID, 0, cut(0, 5, 1, 5))).isEqualTo(UpdateSubscriberStatus.SUCCESS);
        assertThat(updateCut(rig, S, "s/g", ID, 0, cut(0, 4, 1, 5)))
                .isEqualTo(UpdateSubscriberStatus.STREAM_CUT_NOT_VALID);
        assertThat(updateCut(rig, S, "s/g", ID, 0, cut(0, 9))).isEqualTo(UpdateSubscriberStatus.STREAM_CUT_NOT_VALID);
        assertThat(updateCut(rig, S, "s/g", ID, 0, cut(9, 9))).isEqualTo(UpdateSubscriberStatus.STREAM_CUT_NOT_VALID);
        assertThat(updateCut(rig, S, "s/g", ID, 1, cut(0, 5, 1, 5)))
                .isEqualTo(UpdateSubscriberStatus.GENERATION_MISMATCH);
        assertThat(updateCut(rig, S, "s/g", new UUID(9, 9), 0, cut(0, 5, 1, 5)))
                .isEqualTo(UpdateSubscriberStatus.SUBSCRIBER_NOT_FOUND);
        assertThat(updateCut(rig, S, "s/h", ID, 0, cut(0, 5, 1, 5)))
                .isEqualTo(UpdateSubscriberStatus.SUBSCRIBER_NOT_FOUND);
        assertThat(updateCut(rig, B, "s/g", ID, 0, cut(0, 5, 1, 5))).isEqualTo(UpdateSubscriberStatus.STREAM_NOT_FOUND);
    }

    private static StreamReply updateCut(
            StreamsHarness rig, StreamName stream, String subscriber, UUID id, long generation, StreamCut cut) {
        return rig.execute(new StreamCommand.UpdateSubscriberCut(stream, subscriber, id, generation, cut));
    }
}
