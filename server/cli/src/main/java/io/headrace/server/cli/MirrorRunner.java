/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.Mirror.Progress;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorListener;
import io.headrace.mirror.MirrorSelection;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.Units;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Runs a mirror on behalf of a blocking command and prints its warnings. */
final class MirrorRunner implements MirrorListener, AutoCloseable {
    private final Console console;
    private final MirrorEndpoints endpoints;
    private final boolean failWhenStuck;
    private final Mirror mirror;
    private final AtomicLong copied = new AtomicLong();

    /** Latest error per subject. Accessed only on the mirror's event loop. */
    private final Map<String, String> lastErrors = new HashMap<>();

    /** The warnings printed so far. Accessed only on the mirror's event loop. */
    private final Set<String> warnings = new HashSet<>();

    /** Passes progress from the event loop to the command thread. */
    private final BlockingQueue<Progress> updates = new LinkedBlockingQueue<>();

    /** @param failWhenStuck whether to fail if something cannot be copied, instead of retrying indefinitely */
    MirrorRunner(Console console, MirrorEndpoints endpoints, MirrorSelection selection, boolean failWhenStuck) {
        this.console = console;
        this.endpoints = endpoints;
        this.failWhenStuck = failWhenStuck;
        this.mirror =
                new Mirror(endpoints.loop(), endpoints.source(), endpoints.target(), selection, this, updates::add);
    }

    void start() {
        endpoints.awaitDone(mirror::start);
    }

    /** Waits for the next pass, after which the target has all data that the source had at the start of the pass. */
    Progress awaitPass() throws InterruptedException {
        Set<String> printed = Set.of();
        while (true) {
            Progress progress = updates.take();
            if (progress.failures().isEmpty()) {
                return progress;
            }
            if (failWhenStuck) {
                throw CommandException.failed("the copy is incomplete:\n  " + String.join("\n  ", progress.failures()));
            }
            for (String failure : progress.failures()) {
                if (!printed.contains(failure)) {
                    console.note(failure);
                }
            }
            printed = Set.copyOf(progress.failures());
        }
    }

    long copied() {
        return copied.get();
    }

    void sealSource() {
        endpoints.awaitDone(mirror::sealSource);
    }

    void release() {
        endpoints.awaitDone(mirror::release);
    }

    @Override
    public void close() {
        endpoints.awaitDone(() -> {
            mirror.stop();
            return Future.succeededFuture();
        });
    }

    @Override
    public void onCopied(long bytes) {
        copied.addAndGet(bytes);
    }

    @Override
    public void onDataLost(StreamName stream, long bytes) {
        console.note(stream + ": " + Units.bytes(bytes) + " were deleted from the source before they could be copied");
    }

    /** Prints an error only when it changes, because the mirror keeps retrying. */
    @Override
    public void onTransientFailure(String subject, String reason) {
        if (!reason.equals(lastErrors.put(subject, reason))) {
            console.note(subject + ": " + reason);
        }
    }

    @Override
    public void onWarning(String message) {
        if (warnings.add(message)) {
            console.note("headrace: warning: " + message);
        }
    }
}
