/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.SegmentsTestRig.CONNECTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.SegmentsTestRig.ReplyCaptor;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReadTest {
    private final SegmentsTestRig rig = new SegmentsTestRig();

    @AfterEach
    void tearDown() {
        rig.close();
    }

    @Test
    void readsFromAnyOffsetAcrossAppends() {
        rig.open("s");
        StringBuilder all = new StringBuilder();
        for (int i = 1; i <= 20; i++) {
            String text = "event" + i + ";";
            rig.append("s", i, text);
            all.append(text);
        }
        for (int offset = 0; offset < all.length(); offset++) {
            for (int length : new int[] {1, 7, 50, 1000}) {
                ReplyCaptor result = rig.read("s", offset, length);
                int end = Math.min(all.length(), offset + length);
                assertThat(result.text()).isEqualTo(all.substring(offset, end));
                assertThat(result.atTail()).isEqualTo(offset + length > all.length());
                assertThat(result.endOfSegment()).isFalse();
            }
        }
    }

    @Test
    void neverReturnsMoreThanTwoMebibytes() {
        rig.open("s");
        byte[] large = new byte[5 << 20];
        new Random(3).nextBytes(large);
        rig.get(SegmentsTestRig.appendCommand("s", 1, large));
        byte[] data = rig.read("s", 17, Integer.MAX_VALUE).data;
        assertThat(data).hasSize(2 << 20);
        assertThat(rig.readAll("s", 17, large.length)).endsWith(large[large.length - 1]);
    }

    /** A receiver whose capacity is shared by several reads. */
    private static final class Receiver extends ReplyCaptor implements ReplyCapacity {
        private final AtomicInteger capacity;

        Receiver(AtomicInteger capacity) {
            this.capacity = capacity;
        }

        @Override
        public int availableBytes() {
            return Math.max(1, capacity.get());
        }

        @Override
        public void reserve(int bytes) {
            capacity.addAndGet(-bytes);
        }
    }

    @Test
    void limitsReplyToCapacityAtDeliveryTime() {
        rig.open("s");
        AtomicInteger capacity = new AtomicInteger(100);
        ReplyCaptor waiting = rig.execute(new SegmentCommand.Read("s", 0, 50, CONNECTION), new Receiver(capacity));
        capacity.set(4);
        rig.append("s", 1, "abcdef");
        assertThat(waiting.text()).isEqualTo("abcd");
        assertThat(waiting.atTail()).isFalse();
        assertThat(rig.execute(new SegmentCommand.Read("s", 4, 50, CONNECTION), new Receiver(capacity))
                        .text())
                .isEqualTo("e");
    }

    @Test
    void waitsForDataAtTail() {
        rig.open("s");
        ReplyCaptor first = rig.read("s", 0);
        ReplyCaptor second = rig.read("s", 0, 2);
        ReplyCaptor beyond = rig.read("s", 4);
        assertThat(first.isPending() && second.isPending() && beyond.isPending())
                .isTrue();
        rig.append("s", 1, "");
        assertThat(first.isPending()).isTrue();
        rig.append("s", 2, "abc");
        assertThat(first.text()).isEqualTo("abc");
        assertThat(first.atTail()).isTrue();
        assertThat(second.text()).isEqualTo("ab");
        assertThat(second.atTail()).isFalse();
        assertThat(beyond.isPending()).isTrue();
        rig.append("s", 3, "d");
        assertThat(beyond.isPending()).isTrue();
        rig.append("s", 4, "ef");
        assertThat(beyond.text()).isEqualTo("ef");
        assertThat(rig.machine.waitingReads()).isZero();
    }

    /** A receiver that throws {@link OutOfMemoryError} when the reply is assembled. */
    private static final class OutOfMemoryReceiver extends ReplyCaptor implements ReplyCapacity {
        @Override
        public int availableBytes() {
            throw new OutOfMemoryError("injected failure");
        }

        @Override
        public void reserve(int bytes) {}
    }

    @Test
    void failsEachRequestOnceWhenWakingReadsThrows() {
        rig.open("s");
        ReplyCaptor woken = rig.read("s", 0);
        ReplyCaptor failing = rig.execute(new SegmentCommand.Read("s", 0, 50, CONNECTION), new OutOfMemoryReceiver());
        ReplyCaptor waiting = rig.read("s", 0);
        ReplyCaptor writer = new ReplyCaptor();
        rig.partition.submit(SegmentsTestRig.appendCommand("s", 1, "abc"), writer);
        rig.run();
        assertThat(rig.lost).isInstanceOf(OutOfMemoryError.class);
        assertThat(List.of(woken, failing, waiting, writer))
                .allSatisfy(result -> assertThat(result.lost).isNotNull());
    }

    @Test
    void completesWaitingReadsOnSeal() {
        rig.open("s");
        rig.append("s", 1, "abc");
        ReplyCaptor atEnd = rig.read("s", 3);
        ReplyCaptor beyond = rig.read("s", 10);
        rig.get(new SegmentCommand.Seal("s"));
        for (ReplyCaptor result : List.of(atEnd, beyond, rig.read("s", 3), rig.read("s", 99))) {
            assertThat(result.text()).isEmpty();
            assertThat(result.endOfSegment()).isTrue();
            assertThat(result.atTail()).isTrue();
        }
        ReplyCaptor last = rig.read("s", 1);
        assertThat(last.text()).isEqualTo("bc");
        assertThat(last.endOfSegment()).isTrue();
        ReplyCaptor exact = rig.read("s", 1, 2);
        assertThat(exact.text()).isEqualTo("bc");
        assertThat(exact.endOfSegment()).isFalse();
    }

    @Test
    void rejectsWaitingReadsOnDelete() {
        rig.open("s");
        ReplyCaptor waiting = rig.read("s", 0);
        rig.get(new SegmentCommand.Delete("s"));
        assertThat(waiting.reply).isEqualTo(new SegmentReply.NoSuchSegment("s"));
    }

    @Test
    void keepsReadsWaitingAfterFullTruncation() {
        rig.open("s");
        rig.append("s", 1, "abc");
        ReplyCaptor waiting = rig.read("s", 3);
        rig.get(new SegmentCommand.Truncate("s", 3));
        assertThat(waiting.isPending()).isTrue();
        rig.append("s", 2, "d");
        assertThat(waiting.text()).isEqualTo("d");
    }

    @Test
    void rejectsInvalidArguments() {
        rig.open("s");
        assertThat(rig.read("s", -1).reply).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.read("s", 0, 0).reply).isInstanceOf(SegmentReply.BadArgument.class);
    }

    @Test
    void evictsOldestWaitingReadAtConnectionLimit() {
        rig.open("s");
        rig.open("t");
        List<ReplyCaptor> waiting = new ArrayList<>();
        for (int i = 0; i < BindingRegistry.MAX_WAITING_READS; i++) {
            waiting.add(rig.read(i % 2 == 0 ? "s" : "t", i));
        }
        assertThat(rig.execute(new SegmentCommand.Read("s", 0, 1, 2)).isPending())
                .isTrue();
        ReplyCaptor oldest = waiting.get(0);
        assertThat(oldest.isPending()).as("the limit applies per connection").isTrue();
        ReplyCaptor newest = rig.read("s", 0);
        assertThat(newest.isPending()).isTrue();
        assertThat(oldest.text()).isEmpty();
        assertThat(oldest.endOfSegment()).isFalse();
        rig.append("s", 1, "a");
        assertThat(newest.text()).isEqualTo("a");
        assertThat(waiting.stream().filter(ReplyCaptor::isPending)).hasSize(BindingRegistry.MAX_WAITING_READS - 1);
        assertThat(rig.read("s", 1).isPending()).isTrue();
        rig.partition.abort("gone");
        assertThat(waiting.get(1).lost).isEqualTo("gone");
    }

    @Test
    void reloadsEvictedDataFromLog() {
        rig.open("s");
        rig.open("t");
        StringBuilder all = new StringBuilder();
        for (int i = 1; i <= 50; i++) {
            rig.append("s", i, "event" + i + ";");
            rig.append("t", i, "other");
            all.append("event").append(i).append(';');
        }
        rig.crash();
        assertThat(rig.log.reads).isPositive();
        rig.log.reads = 0;
        assertThat(rig.readAll("s", 0, all.length())).isEqualTo(all.toString().getBytes(StandardCharsets.US_ASCII));
        assertThat(rig.log.reads).isPositive();
        rig.log.reads = 0;
        assertThat(rig.read("s", 10, 5).text()).isEqualTo(all.substring(10, 15));
        assertThat(rig.log.reads).as("served from memory").isZero();
    }

    @Test
    void reevaluatesDeferredReadAfterSegmentChange() {
        rig.open("s");
        rig.append("s", 1, "abc");
        rig.append("s", 2, "def");
        rig.crash();
        ReplyCaptor read = new ReplyCaptor();
        rig.partition.submit(new SegmentCommand.Read("s", 0, 10, CONNECTION), read);
        rig.partition.submit(new SegmentCommand.Truncate("s", 4), new ReplyCaptor());
        ReplyCaptor second = new ReplyCaptor();
        rig.partition.submit(new SegmentCommand.Read("s", 4, 10, CONNECTION), second);
        rig.run();
        assertThat(read.reply).isEqualTo(new SegmentReply.Truncated(4));
        assertThat(second.text()).isEqualTo("ef");
    }

    @Test
    void servesCommittedDataAndHoldsUncommittedData() {
        rig.open("s");
        rig.append("s", 1, "abc");
        rig.log.paused = true;
        ReplyCaptor append = rig.execute(SegmentsTestRig.appendCommand("s", 2, "def"));
        rig.execute(SegmentsTestRig.appendCommand("s", 3, "ghi"));
        assertThat(append.isPending()).isTrue();
        assertThat(rig.read("s", 1).text()).isEqualTo("bc");
        ReplyCaptor rest = rig.read("s", 3);
        ReplyCaptor part = rig.read("s", 3, 3);
        ReplyCaptor tail = rig.read("s", 9);
        rig.execute(SegmentsTestRig.appendCommand("s", 4, "jkl"));
        assertThat(rest.isPending()).isTrue();
        rig.log.sync(1);
        rig.run();
        assertThat(append.isPending()).isFalse();
        assertThat(part.text()).isEqualTo("def");
        assertThat(rest.isPending()).isTrue();
        rig.log.sync(1);
        rig.run();
        assertThat(rest.text()).isEqualTo("defghi");
        assertThat(tail.isPending()).isTrue();
        rig.crash();
        assertThat(tail.lost).isNotNull();
        assertThat(rig.read("s", 0).text()).isEqualTo("abcdefghi");
    }

    @Test
    void reportsEndOfSegmentOnceSealIsDurable() {
        rig.open("s");
        rig.append("s", 1, "abc");
        ReplyCaptor waiting = rig.read("s", 3);
        rig.log.paused = true;
        ReplyCaptor seal = rig.execute(new SegmentCommand.Seal("s"));
        ReplyCaptor last = rig.read("s", 0);
        ReplyCaptor part = rig.read("s", 0, 3);
        ReplyCaptor rejected = rig.execute(new SegmentCommand.Seal("s"));
        assertThat(part.text()).isEqualTo("abc");
        assertThat(waiting.isPending() && last.isPending() && seal.isPending() && rejected.isPending())
                .isTrue();
        rig.resume();
        assertThat(waiting.endOfSegment()).isTrue();
        assertThat(last.text()).isEqualTo("abc");
        assertThat(last.endOfSegment()).isTrue();
        assertThat(rejected.reply).isEqualTo(new SegmentReply.Sealed("s"));
    }

    @Test
    void repliesWithoutWaitingForOtherSegments() {
        rig.open("s");
        rig.open("t");
        rig.append("s", 1, "abc");
        rig.log.paused = true;
        rig.execute(SegmentsTestRig.appendCommand("t", 1, "x"));
        assertThat(rig.info("s").length()).isEqualTo(3);
        assertThat(rig.setUp("s")).isEqualTo(new SegmentReply.AppendReady(1));
        assertThat(rig.execute(new SegmentCommand.GetInfo("t")).isPending()).isTrue();
        assertThat(rig.execute(new SegmentCommand.GetInfo("u")).isPending()).isTrue();
    }

    @Test
    void readsAcrossSmallAndLargePieces() {
        rig.open("s");
        Random random = new Random(5);
        byte[] all = new byte[3 << 20];
        random.nextBytes(all);
        int at = 0;
        for (int number = 1; at < all.length; number++) {
            int length = Math.min(all.length - at, number < 9000 ? random.nextInt(64) : 300_000);
            rig.partition.submit(
                    SegmentsTestRig.appendCommand("s", number, Arrays.copyOfRange(all, at, at + length)),
                    new ReplyCaptor());
            at += length;
        }
        rig.run();
        assertThat(rig.readAll("s", 0, all.length)).isEqualTo(all);
        rig.crash();
        assertThat(rig.readAll("s", 0, all.length)).isEqualTo(all);
    }
}
