/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.leak;

import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A buffer or budget, and where it was created. */
final class TrackedResource {
    /** Resources that are created below one of these stack frames need not return to zero. */
    private static final List<String> EXEMPT_FRAMES = List.of(
            // Constants live as long as the JVM.
            ".<clinit>",
            ".ResidentBufferPool.<init>",
            // Whether a stopped bookie or client releases its own buffers is outside this project's control.
            "org.apache.bookkeeper.",
            "org.apache.zookeeper.",
            // These budgets measure work instead of memory, and timers release them.
            ".TurnLimiter.<init>",
            ".LoopWorkLimiter.<init>",
            // Listeners can still log events after the audit writer has stopped.
            ".AuditQueue.",
            ".AuditLog.");

    private static final Pattern STORAGE_CLASS = Pattern.compile("io\\.headrace\\.(engine|persistence|tiering)\\..*");
    private static final Pattern CREATOR_CLASS =
            Pattern.compile("io\\.headrace\\.(?!testkit\\.leak\\.|codecs\\.|platform\\.).*");

    private static final int REPORTED_FRAMES = 12;

    private final String kind;
    private final String test;
    private final LongSupplier bytesInUse;
    private final String thread = Thread.currentThread().getName();
    private final Throwable creation = new Throwable();
    private volatile boolean precedesDroppedCompletion;

    TrackedResource(String kind, String test, LongSupplier bytesInUse) {
        this.kind = kind;
        this.test = test;
        this.bytesInUse = bytesInUse;
    }

    /** Negative usage also counts, because it means that a reservation was released twice. */
    boolean isLeaked() {
        return bytesInUse.getAsLong() != 0
                && frames().noneMatch(frame -> EXEMPT_FRAMES.stream().anyMatch(frame::contains));
    }

    void onCompletionDropped() {
        precedesDroppedCompletion = true;
    }

    /** Returns whether a partition or its storage created this resource before a stopped event loop rejected a task. */
    boolean mayAwaitDroppedCompletion() {
        return precedesDroppedCompletion
                && Arrays.stream(creation.getStackTrace())
                        .map(StackTraceElement::getClassName)
                        .filter(CREATOR_CLASS.asMatchPredicate())
                        .limit(1)
                        .anyMatch(STORAGE_CLASS.asMatchPredicate());
    }

    /** Returns the stack trace of the creation, without the frames of the allocator and the tracking. */
    String origin() {
        return frames().dropWhile(frame -> frame.matches(".*(testkit\\.leak|netty\\.buffer|codecs\\.flow)\\..*"))
                .limit(REPORTED_FRAMES)
                .collect(Collectors.joining("\n\tat ", "\tat ", ""));
    }

    private Stream<String> frames() {
        return Arrays.stream(creation.getStackTrace()).map(StackTraceElement::toString);
    }

    @Override
    public String toString() {
        return kind + " with " + bytesInUse.getAsLong() + " bytes, created during " + test + " on " + thread;
    }
}
