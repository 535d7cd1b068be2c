/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.RowRead;
import io.headrace.engine.state.StateBase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Loads the rows required by deferred commands. Each command holds its own rows, so other reads cannot evict them
 * before it is re-executed.
 *
 * <p>To bound the memory for loaded rows, only a few loads run concurrently, each serving several commands, and
 * follow-up loads take priority over first loads. The number of waiting commands is also bounded. Senders account for
 * the memory of the commands themselves.
 */
final class RowLoader {
    private static final int LOADS_MAX = 8;
    private static final int WAITING_MAX = 16_384;

    /** Maximum number of commands per load. */
    private static final int TOGETHER_MAX = 64;

    /** A command deferred until its rows are loaded. */
    abstract static class Deferred {
        private long number;
        private List<RowRead> reads = List.of();

        /** The rows loaded for this command so far. */
        private LoadedRows rows;

        Deferred(LoadedRows rows) {
            this.rows = rows;
        }

        LoadedRows rows() {
            return rows;
        }

        abstract void loaded();

        abstract void lost(String reason);
    }

    private record Follower(long number, Runnable action) {}

    private final LayeredState rows;
    private final Consumer<Throwable> failed;
    private final Deque<Deferred> waiting = new ArrayDeque<>();
    private final Set<Deferred> loading = new LinkedHashSet<>();
    private int loads;

    /** All incomplete deferred commands, ordered by sequence number. */
    private final Set<Deferred> deferred = new LinkedHashSet<>();

    private final Deque<Follower> followers = new ArrayDeque<>();
    private long last;
    private boolean closed;

    RowLoader(LayeredState rows, Consumer<Throwable> failed) {
        this.rows = rows;
        this.failed = failed;
    }

    /** Loads rows for a command that has not been deferred before. */
    void load(List<RowRead> reads, Deferred command) {
        if (closed || waiting.size() >= WAITING_MAX) {
            command.lost(closed ? "partition is no longer serving" : "too many commands are waiting for rows");
            return;
        }
        command.number = ++last;
        command.reads = reads;
        deferred.add(command);
        waiting.addLast(command);
        loadNext();
    }

    /** Loads additional rows for an already deferred command. */
    void loadMore(List<RowRead> reads, Deferred command) {
        if (closed) {
            command.lost("partition is no longer serving");
            return;
        }
        if (!rows.isCurrent(command.rows)) {
            command.rows = rows.missing();
        }
        command.reads = reads;
        waiting.addFirst(command);
        loadNext();
    }

    /** Marks a deferred command as completed. */
    void ended(Deferred command) {
        deferred.remove(command);
        long first = deferred.isEmpty() ? Long.MAX_VALUE : deferred.iterator().next().number;
        while (!followers.isEmpty() && followers.getFirst().number < first) {
            followers.removeFirst().action.run();
        }
    }

    /**
     * Runs an action after all currently deferred commands have completed. The action never runs if no command is
     * deferred or the partition is lost.
     */
    void afterDeferred(Runnable action) {
        if (!deferred.isEmpty()) {
            followers.addLast(new Follower(last, action));
        }
    }

    void close(String reason) {
        closed = true;
        List<Deferred> all = new ArrayList<>(loading);
        all.addAll(waiting);
        loading.clear();
        waiting.clear();
        deferred.clear();
        followers.clear();
        all.forEach(command -> command.lost(reason));
    }

    /**
     * Starts loads, dividing the waiting commands among the free load slots because each load costs two thread
     * switches.
     */
    private void loadNext() {
        while (!closed && loads < LOADS_MAX && !waiting.isEmpty()) {
            int free = LOADS_MAX - loads;
            int count = Math.min(TOGETHER_MAX, (waiting.size() + free - 1) / free);
            List<Deferred> together = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                together.add(waiting.removeFirst());
            }
            loads++;
            loading.addAll(together);
            List<StateBase.Request> requests = together.stream()
                    .map(command -> new StateBase.Request(command.reads, command.rows))
                    .toList();
            rows.base().load(requests, Callback.of(done -> loaded(together), cause -> {
                if (!closed) {
                    failed.accept(cause);
                }
            }));
        }
    }

    private void loaded(List<Deferred> together) {
        loads--;
        for (Deferred command : together) {
            if (closed) {
                return;
            }
            loading.remove(command);
            command.loaded();
        }
        loadNext();
    }
}
