/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import static io.headrace.mirror.SimulatedStream.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.RecreatedException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.archive.ArchiveTarget;
import io.headrace.mirror.endpoint.ByteRangeReader;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mirrors a stream between two in-memory archives while messages to the target are dropped, delayed and duplicated. */
final class StreamMirrorTest {
    private static final StreamName STREAM = new StreamName("shop", "orders");

    private static final MirrorListener NO_OP_LISTENER = new MirrorListener() {};

    private final List<Callable<Object>> late = new ArrayList<>();

    @Test
    @Seeded
    void keepsTargetConsistentUnderFaults() {
        Seeds.run(8, 400, seed -> run(new Random(seed)));
    }

    /** Archive calls complete synchronously, so recursing over the epochs would overflow the stack. */
    @Test
    @Tag("long")
    void handlesThousandsOfEpochs() {
        int epochs = 2_000;
        MirrorTarget origin = archive();
        resultOf(origin.createStream(STREAM, StreamConfiguration.fixed(1), List.of(epoch(0))));
        MirrorTarget target = archive();
        assertThat(resultOf(mirror(origin, target).step())).isTrue();
        for (int number = 1; number <= epochs; number++) {
            resultOf(origin.advance(STREAM, epoch(number)));
        }
        assertThat(resultOf(MirrorBacklog.of(origin.contents(), target, STREAM)).missingBytes())
                .isZero();

        resultOf(origin.truncate(STREAM, Map.of(SegmentName.id(epochs, epochs), 0L)));
        for (int number = 0; number < epochs; number++) {
            resultOf(origin.deleteSegment(STREAM, SegmentName.id(number, number)));
        }
        MirrorTarget late = archive();
        assertThat(resultOf(mirror(origin, late).step())).isTrue();
        assertThat(resultOf(late.epoch(STREAM))).contains(epochs);
    }

    @Test
    void deletesSegmentWhoseFinalLengthIsUnknown() {
        MirrorTarget origin = archive();
        resultOf(origin.createStream(STREAM, StreamConfiguration.fixed(1), List.of(epoch(0))));
        MirrorTarget target = archive();
        resultOf(mirror(origin, target).step());
        resultOf(origin.advance(STREAM, epoch(1)));
        resultOf(origin.deleteSegment(STREAM, 0));

        resultOf(mirror(origin, target).step());

        assertThat(resultOf(target.contents().bounds(STREAM, 0))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void replacesCopyOfRecreatedStream(boolean isCopySealed, boolean isNewStreamSealed) {
        MirrorTarget origin = archive();
        resultOf(origin.createScope(STREAM.scope()));
        MirrorTarget target = archive();
        StreamMirror mirror = mirror(origin, target);
        resultOf(origin.createStream(STREAM, StreamConfiguration.fixed(1), List.of(epoch(0))));
        if (isCopySealed) {
            resultOf(origin.seal(STREAM));
        }
        assertThat(resultOf(mirror.step())).isTrue();

        resultOf(origin.delete(STREAM));
        StreamEpoch first = new StreamEpoch(0, 2, List.of(new StreamSegment(1, 0, 1)));
        resultOf(origin.createStream(STREAM, StreamConfiguration.fixed(1), List.of(first)));
        if (isNewStreamSealed) {
            resultOf(origin.seal(STREAM));
        }
        assertThat(mirror.step().cause()).isInstanceOf(RecreatedException.class);
        assertThat(resultOf(mirror.step())).isTrue();
        assertThat(resultOf(target.contents().firstSegments(STREAM))).isEqualTo(first.segments());
    }

    private static StreamEpoch epoch(int number) {
        return new StreamEpoch(number, 1, List.of(new StreamSegment(SegmentName.id(number, number), 0, 1)));
    }

    private void run(Random random) throws Exception {
        late.clear();
        MirrorTarget origin = archive();
        MirrorTarget target = archive();
        SimulatedStream stream = new SimulatedStream(STREAM, origin, random);
        StreamMirror mirror = mirror(origin, injectFaults(target, random));
        for (int i = 0; i < 100; i++) {
            for (int operations = random.nextInt(4); operations > 0; operations--) {
                stream.applyRandomOperation();
            }
            mirror.step(); // may fail
            if (random.nextInt(10) == 0) {
                mirror = mirror(origin, injectFaults(target, random)); // simulate a crash and restart
            }
            if (random.nextInt(4) == 0 && !late.isEmpty()) {
                late.remove(random.nextInt(late.size())).call();
            }
            assertConsistent(stream, origin.contents(), target.contents());
        }
        if (random.nextBoolean()) {
            stream.seal();
        }
        mirror = mirror(origin, target);
        for (int i = 0; i < 1000 && !resultOf(mirror.step()); i++) {
            assertConsistent(stream, origin.contents(), target.contents());
        }
        List<StreamSegment> segments = resultOf(origin.contents().currentSegments(STREAM));
        assertThat(resultOf(target.contents().currentSegments(STREAM))).isEqualTo(segments);
        for (StreamSegment segment : segments) {
            assertThat(end(target, segment)).isEqualTo(end(origin, segment));
        }
    }

    private static long end(MirrorTarget side, StreamSegment segment) {
        return resultOf(side.contents().bounds(STREAM, segment.id()))
                .orElseThrow()
                .end();
    }

    private static MirrorTarget archive() {
        return resultOf(ArchiveTarget.open(new InMemoryArchiveStorage(), Runnable::run, new UUID(0, 1)));
    }

    private static StreamMirror mirror(MirrorTarget origin, MirrorTarget target) {
        CopyBudget budget = new CopyBudget(1000);
        ContinuityGuard continuity = new ContinuityGuard(origin.contents(), target, budget);
        return new StreamMirror(STREAM, origin.contents(), target, budget, NO_OP_LISTENER, continuity, () -> {});
    }

    /**
     * Asserts that data present on both sides is identical and that each target segment ends at a source append
     * boundary.
     */
    private static void assertConsistent(SimulatedStream stream, MirrorSource origin, MirrorSource target) {
        stream.lengths.forEach((segment, lengths) -> {
            Future<Optional<SegmentBounds>> copied = target.bounds(STREAM, segment);
            SegmentBounds targetBounds = copied.succeeded() ? copied.result().orElse(null) : null;
            SegmentBounds sourceBounds =
                    resultOf(origin.bounds(STREAM, segment)).orElse(null);
            if (targetBounds == null || sourceBounds == null || targetBounds.start() == targetBounds.end()) {
                return;
            }
            assertThat(lengths).contains(targetBounds.end());
            long from = Math.max(targetBounds.start(), sourceBounds.start());
            if (from < targetBounds.end()) {
                assertThat(bytes(target, segment, from, targetBounds.end()))
                        .isEqualTo(bytes(origin, segment, from, targetBounds.end()));
            }
        });
    }

    private static ByteBuf bytes(MirrorSource side, long segment, long from, long to) {
        ByteRangeReader reader = (offset, maxBytes) -> side.read(STREAM, segment, offset, maxBytes);
        return resultOf(reader.readAll(from, to));
    }

    private MirrorTarget injectFaults(MirrorTarget target, Random random) {
        return (MirrorTarget) Proxy.newProxyInstance(
                MirrorTarget.class.getClassLoader(),
                new Class<?>[] {MirrorTarget.class},
                (proxy, method, arguments) -> {
                    if (Set.of("contents", "toString").contains(method.getName())) {
                        return method.invoke(target, arguments);
                    }
                    int fault = random.nextInt(12);
                    if (fault == 0) {
                        late.add(() -> method.invoke(target, arguments));
                        return Future.failedFuture(new UnavailableException("request delayed"));
                    }
                    Object response = method.invoke(target, arguments);
                    if (fault == 1) {
                        late.add(() -> method.invoke(target, arguments));
                    }
                    return fault == 2 ? Future.failedFuture(new UnavailableException("response lost")) : response;
                });
    }
}
