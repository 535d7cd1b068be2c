/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.common.eventtime.WatermarkOutput;
import org.apache.flink.api.common.eventtime.WatermarkOutputMultiplexer;
import org.apache.flink.api.common.eventtime.WatermarksWithIdleness;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceOutput;
import org.apache.flink.runtime.util.EnvironmentInformation;
import org.apache.flink.streaming.api.operators.source.NoOpTimestampsAndWatermarks;
import org.apache.flink.streaming.api.operators.source.SourceOutputWithWatermarks;
import org.jspecify.annotations.Nullable;

/**
 * A subtask's output, with access to the watermarks that Flink keeps for its splits. The source API can neither read them nor
 * hold them back in spite of an idle timeout, so this class uses Flink internals. Confined to the task thread.
 */
final class SplitOutputs<T> implements ReaderOutput<T> {

    private static final String HOLD = "held by the Headrace source";

    private static final Set<String> STOPPED_MODES = Set.of("SOURCE_STOPPED", "DATA_FINISHED");

    private final ReaderOutput<T> output;

    /** Null in batch mode, which has no watermarks. */
    private final @Nullable WatermarkOutputMultiplexer multiplexer;

    private final Consumer<String> beforeRelease;
    private final long idleTimeoutNanos;

    /** Flink's fields, by class and name. */
    private final Map<Class<?>, Map<String, Field>> fields = new HashMap<>();

    /**
     * Wraps Flink's output.
     *
     * @param beforeRelease called with a finished split while its final watermark can be read
     * @throws IllegalStateException if this version of Flink is incompatible
     */
    SplitOutputs(ReaderOutput<T> output, Consumer<String> beforeRelease) {
        this.output = output;
        this.beforeRelease = beforeRelease;
        this.multiplexer = output.getClass().getEnclosingClass() == NoOpTimestampsAndWatermarks.class
                ? null
                : (WatermarkOutputMultiplexer) read(read(output, "splitLocalOutputs"), "watermarkMultiplexer");
        this.idleTimeoutNanos = multiplexer != null
                        && read(SourceOutputWithWatermarks.class, output, "watermarkGenerator")
                                instanceof WatermarksWithIdleness<?> generator
                ? (Long) read(read(generator, "idlenessTimer"), "maxIdleTimeNanos")
                : 0;
    }

    private Object read(Object owner, String name) {
        return read(owner.getClass(), owner, name);
    }

    private Object read(Class<?> declaring, Object owner, String name) {
        try {
            Map<String, Field> known = fields.computeIfAbsent(declaring, absent -> new HashMap<>());
            Field field = known.get(name);
            if (field == null) {
                field = declaring.getDeclaredField(name);
                field.setAccessible(true);
                known.put(name, field);
            }
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "the Headrace source cannot access the watermarks of Flink " + EnvironmentInformation.getVersion()
                            + "; use a connector release that supports this version",
                    e);
        }
    }

    /** Returns the timeout of {@code withIdleness}, or 0 if the watermark strategy has none. */
    long idleTimeoutNanos() {
        return idleTimeoutNanos;
    }

    /** Returns a split's watermark, and whether Flink's idle timeout has expired for it. */
    SegmentWatermark watermarkOf(String split) {
        Object state = multiplexer == null ? null : ((Map<?, ?>) read(multiplexer, "watermarkPerOutputId")).get(split);
        return state == null
                ? SegmentWatermark.UNKNOWN
                : new SegmentWatermark((Long) read(state, "watermark"), (Boolean) read(state, "idle"));
    }

    /** Returns the highest watermark that the subtask has emitted. */
    long subtaskWatermark() {
        return multiplexer == null
                ? Long.MIN_VALUE
                : (Long) read(read(multiplexer, "combinedWatermarkStatus"), "combinedWatermark");
    }

    /** Returns whether watermark alignment has stopped Flink from polling the subtask. */
    boolean isWaitingForAlignment() {
        return multiplexer != null && operatingMode().equals("WAITING_FOR_ALIGNMENT");
    }

    private String operatingMode() {
        return read(sourceOperator(), "operatingMode").toString();
    }

    private Object sourceOperator() {
        return read(read(output, "splitLocalOutputs"), "watermarkUpdateListener");
    }

    /**
     * Runs an action on the task thread when the job is stopped with a savepoint, before the barrier and any final watermark.
     *
     * @param action receives whether the job is drained
     */
    void onStop(Consumer<Boolean> action) {
        if (multiplexer != null) {
            var stopped = (CompletableFuture<?>) read(read(sourceOperator(), "availabilityHelper"), "forcedStopFuture");
            var unused = stopped.thenRun(() -> action.accept(operatingMode().equals("SOURCE_DRAINED")));
        }
    }

    /** Raises a split's watermark, which takes effect with the next {@link #hold}. */
    void advance(String split, long millis) {
        if (multiplexer != null) {
            multiplexer.getDeferredOutput(split).emitWatermark(new Watermark(millis));
        }
    }

    /**
     * Keeps the subtask active, and its watermark from passing a time. Without active splits, the watermark moves to that time.
     *
     * @param millis the time, or empty to leave both to the splits; a subtask without any then becomes idle
     */
    void hold(OptionalLong millis) {
        // The enumerator's events also arrive after the savepoint of a stopping job. A watermark would then close
        // windows that the restored job emits again.
        if (multiplexer == null || STOPPED_MODES.contains(operatingMode())) {
            return;
        }
        // An output's watermark cannot decrease.
        multiplexer.unregisterOutput(HOLD);
        multiplexer.registerNewOutput(HOLD);
        if (millis.isPresent()) {
            multiplexer.getDeferredOutput(HOLD).emitWatermark(new Watermark(millis.getAsLong()));
            // The multiplexer reports activity only with a higher watermark.
            ((WatermarkOutput) read(multiplexer, "underlyingOutput")).markActive();
        } else {
            multiplexer.getDeferredOutput(HOLD).markIdle();
            // Events go to the splits' outputs, but the subtask is idle only if its own output is too.
            output.markIdle();
        }
        multiplexer.onPeriodicEmit();
    }

    @Override
    public SourceOutput<T> createOutputForSplit(String split) {
        return output.createOutputForSplit(split);
    }

    @Override
    public void releaseOutputForSplit(String split) {
        // Flink would discard the event time reached since its last periodic watermark.
        if (output.createOutputForSplit(split) instanceof SourceOutputWithWatermarks<?> generating) {
            generating.emitPeriodicWatermark();
        }
        beforeRelease.accept(split);
        output.releaseOutputForSplit(split);
    }

    @Override
    public void collect(T record) {
        output.collect(record);
    }

    @Override
    public void collect(T record, long timestamp) {
        output.collect(record, timestamp);
    }

    @Override
    public void emitWatermark(Watermark watermark) {
        output.emitWatermark(watermark);
    }

    @Override
    public void markIdle() {
        output.markIdle();
    }

    @Override
    public void markActive() {
        output.markActive();
    }
}
