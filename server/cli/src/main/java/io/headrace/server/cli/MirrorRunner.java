/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.Mirror.Progress;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorListener;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.Units;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Runs a mirror on behalf of a blocking command and prints its warnings. */
final class MirrorRunner implements MirrorListener, AutoCloseable {
    private final Console console;
    private final MirrorEndpoints endpoints;
    private final boolean failWhenStuck;
    private final Mirror mirror;
    private final AtomicLong copied = new AtomicLong();

    /** Latest error per subject. Accessed only on the mirror's event loop. */
    private final Map<String, String> lastErrors = new HashMap<>();

    /** Passes progress from the event loop to the command thread. A supplier throws to make the command fail. */
    private final BlockingQueue<Supplier<Progress>> updates = new LinkedBlockingQueue<>();

    /**
     * @param failWhenStuck whether to fail when the mirror is stuck, so that a one-shot command does not wait indefinitely
     */
    MirrorRunner(
            Console console, MirrorEndpoints endpoints, List<String> scopes, boolean keepsOpen, boolean failWhenStuck) {
        this.console = console;
        this.endpoints = endpoints;
        this.failWhenStuck = failWhenStuck;
        this.mirror = new Mirror(
                endpoints.loop(),
                endpoints.source(),
                endpoints.target(),
                scopes,
                this,
                keepsOpen,
                progress -> updates.add(() -> progress));
    }

    void start() {
        endpoints.awaitDone(mirror::start);
    }

    /** Waits for the next pass, after which the target has all data that the source had at the start of the pass. */
    Progress awaitPass() throws InterruptedException {
        return updates.take().get();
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
    public void onPersistentFailure(String subject, String reason) {
        if (!failWhenStuck) {
            onTransientFailure(subject, reason);
        } else if (reason.equals(lastErrors.put(subject, reason))) {
            updates.add(() -> {
                throw CommandException.failed(subject + ": " + reason);
            });
        }
    }
}
