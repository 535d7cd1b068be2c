/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.mirror.Ends;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.Mirror.Progress;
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
final class MirrorRun implements MirrorListener, AutoCloseable {
    private final Console console;
    private final Ends ends;
    private final boolean givesUp;
    private final Mirror mirror;
    private final AtomicLong copied = new AtomicLong();

    /** Latest error per subject. Accessed only on the mirror's event loop. */
    private final Map<String, String> troubles = new HashMap<>();

    /** Passes progress from the event loop to the command thread. A supplier throws to make the command fail. */
    private final BlockingQueue<Supplier<Progress>> told = new LinkedBlockingQueue<>();

    /**
     * @param givesUp whether to fail when the mirror is stuck, so that a one-shot command does not wait indefinitely
     */
    MirrorRun(Console console, Ends ends, List<String> scopes, boolean keepsOpen, boolean givesUp) {
        this.console = console;
        this.ends = ends;
        this.givesUp = givesUp;
        this.mirror = new Mirror(
                ends.loop(),
                ends.source(),
                ends.target(),
                scopes,
                this,
                keepsOpen,
                progress -> told.add(() -> progress));
    }

    void start() {
        ends.awaitDone(mirror::start);
    }

    /** Waits for the next pass, after which the target has all data that the source had at the start of the pass. */
    Progress next() throws InterruptedException {
        return told.take().get();
    }

    long copied() {
        return copied.get();
    }

    void sealSource() {
        ends.awaitDone(mirror::sealSource);
    }

    void release() {
        ends.awaitDone(mirror::release);
    }

    @Override
    public void close() {
        ends.awaitDone(() -> {
            mirror.stop();
            return Future.succeededFuture();
        });
    }

    @Override
    public void copied(long bytes) {
        copied.addAndGet(bytes);
    }

    @Override
    public void lost(StreamName stream, long bytes) {
        console.note(stream + ": " + Units.bytes(bytes) + " were deleted from the source before they could be copied");
    }

    /** Prints an error only when it changes, because the mirror keeps retrying. */
    @Override
    public void trouble(String what, String why) {
        if (!why.equals(troubles.put(what, why))) {
            console.note(what + ": " + why);
        }
    }

    @Override
    public void stuck(String what, String why) {
        if (!givesUp) {
            trouble(what, why);
        } else if (why.equals(troubles.put(what, why))) {
            told.add(() -> {
                throw CommandException.failed(what + ": " + why);
            });
        }
    }
}
