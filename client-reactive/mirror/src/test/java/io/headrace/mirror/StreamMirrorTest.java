/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import static io.headrace.mirror.SimulatedStream.done;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.archive.ArchiveTarget;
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
import org.junit.jupiter.api.Test;

/** Mirrors a stream between two in-memory archives while messages to the target are dropped, delayed and duplicated. */
final class StreamMirrorTest {
    private static final StreamName STREAM = new StreamName("shop", "orders");
    private static final int SEEDS = 400;

    private static final MirrorListener NOBODY = new MirrorListener() {
        @Override
        public void copied(long bytes) {}

        @Override
        public void lost(StreamName stream, long bytes) {}

        @Override
        public void trouble(String what, String why) {}

        @Override
        public void stuck(String what, String why) {}
    };

    private final List<Callable<Object>> late = new ArrayList<>();

    @Test
    void theTargetAlwaysHasWhatTheSourceOnceHad() throws Exception {
        for (int seed = 0; seed < SEEDS; seed++) {
            try {
                run(new Random(seed));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    /** Archive calls complete synchronously, so recursing over the epochs would overflow the stack. */
    @Test
    void beginsBehindThousandsOfEpochs() {
        int epochs = 2_000;
        Target origin = archive();
        done(origin.begin(STREAM, StreamConfiguration.fixed(1), List.of(epoch(0))));
        Target target = archive();
        assertThat(done(mirror(origin, target).step())).isTrue();
        for (int number = 1; number <= epochs; number++) {
            done(origin.advance(STREAM, epoch(number)));
        }
        assertThat(done(Backlog.of(origin.contents(), target, STREAM)).missing())
                .isZero();

        done(origin.truncate(STREAM, Map.of(SegmentName.id(epochs, epochs), 0L)));
        Target late = archive();
        assertThat(done(mirror(origin, late).step())).isTrue();
        assertThat(done(late.epoch(STREAM))).contains(epochs);
    }

    private static Epoch epoch(int number) {
        return new Epoch(number, 1, List.of(new StreamSegment(SegmentName.id(number, number), 0, 1)));
    }

    private void run(Random random) throws Exception {
        late.clear();
        Target origin = archive();
        Target target = archive();
        SimulatedStream stream = new SimulatedStream(STREAM, origin, random);
        StreamMirror mirror = mirror(origin, faulty(target, random));
        for (int i = 0; i < 100; i++) {
            for (int acts = random.nextInt(4); acts > 0; acts--) {
                stream.act();
            }
            mirror.step(); // may fail
            if (random.nextInt(10) == 0) {
                mirror = mirror(origin, faulty(target, random)); // simulate a crash and restart
            }
            if (random.nextInt(4) == 0 && !late.isEmpty()) {
                late.remove(random.nextInt(late.size())).call();
            }
            compare(stream, origin.contents(), target.contents());
        }
        if (random.nextBoolean()) {
            stream.seal();
        }
        mirror = mirror(origin, target);
        for (int i = 0; i < 1000 && !done(mirror.step()); i++) {
            compare(stream, origin.contents(), target.contents());
        }
        List<StreamSegment> segments = done(origin.contents().currentSegments(STREAM));
        assertThat(done(target.contents().currentSegments(STREAM))).isEqualTo(segments);
        for (StreamSegment segment : segments) {
            assertThat(end(target, segment)).isEqualTo(end(origin, segment));
        }
    }

    private static long end(Target side, StreamSegment segment) {
        return done(side.contents().bounds(STREAM, segment.id())).orElseThrow().end();
    }

    private static Target archive() {
        return done(ArchiveTarget.open(new MemoryChunks(), Runnable::run, new UUID(0, 1)));
    }

    private static StreamMirror mirror(Target origin, Target target) {
        return new StreamMirror(STREAM, origin.contents(), target, new ByteBudget(1000), NOBODY, false);
    }

    /**
     * Asserts that data present on both sides is identical and that each target segment ends at a source append
     * boundary.
     */
    private static void compare(SimulatedStream stream, Source origin, Source target) {
        stream.lengths.forEach((segment, lengths) -> {
            Future<Optional<SegmentBounds>> copied = target.bounds(STREAM, segment);
            SegmentBounds there = copied.succeeded() ? copied.result().orElse(null) : null;
            SegmentBounds here = done(origin.bounds(STREAM, segment)).orElse(null);
            if (there == null || here == null || there.start() == there.end()) {
                return;
            }
            assertThat(lengths).contains(there.end());
            long from = Math.max(there.start(), here.start());
            if (from < there.end()) {
                assertThat(bytes(target, segment, from, there.end()))
                        .isEqualTo(bytes(origin, segment, from, there.end()));
            }
        });
    }

    private static ByteBuf bytes(Source side, long segment, long from, long to) {
        Reader reader = (at, most) -> side.read(STREAM, segment, at, most);
        return done(reader.readAll(from, to));
    }

    private Target faulty(Target target, Random random) {
        return (Target) Proxy.newProxyInstance(
                Target.class.getClassLoader(), new Class<?>[] {Target.class}, (proxy, method, arguments) -> {
                    if (Set.of("contents", "toString").contains(method.getName())) {
                        return method.invoke(target, arguments);
                    }
                    int fate = random.nextInt(12);
                    if (fate == 0) {
                        late.add(() -> method.invoke(target, arguments));
                        return Future.failedFuture(new UnavailableException("request delayed"));
                    }
                    Object answer = method.invoke(target, arguments);
                    if (fate == 1) {
                        late.add(() -> method.invoke(target, arguments));
                    }
                    return fate == 2 ? Future.failedFuture(new UnavailableException("response lost")) : answer;
                });
    }
}
