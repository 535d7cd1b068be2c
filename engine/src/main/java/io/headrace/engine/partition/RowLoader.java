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
    private static final int MAX_CONCURRENT_LOADS = 8;
    private static final int MAX_WAITING = 16_384;

    /** Maximum number of commands per load. */
    private static final int MAX_COMMANDS_PER_LOAD = 64;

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

    private record PendingAction(long number, Runnable action) {}

    private final LayeredState rows;
    private final Consumer<Throwable> onFailure;
    private final Deque<Deferred> waiting = new ArrayDeque<>();
    private final Set<Deferred> loading = new LinkedHashSet<>();
    private int loads;

    /** All incomplete deferred commands, ordered by sequence number. */
    private final Set<Deferred> deferred = new LinkedHashSet<>();

    private final Deque<PendingAction> pendingActions = new ArrayDeque<>();
    private long lastNumber;
    private boolean closed;

    RowLoader(LayeredState rows, Consumer<Throwable> onFailure) {
        this.rows = rows;
        this.onFailure = onFailure;
    }

    /** Loads rows for a command that has not been deferred before. */
    void load(List<RowRead> reads, Deferred command) {
        if (closed || waiting.size() >= MAX_WAITING) {
            command.lost(
                    closed ? "partition is no longer serving" : MAX_WAITING + " commands are already waiting for rows");
            return;
        }
        command.number = ++lastNumber;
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
            command.rows = rows.newLoadedRows();
        }
        command.reads = reads;
        waiting.addFirst(command);
        loadNext();
    }

    /** Marks a deferred command as completed. */
    void complete(Deferred command) {
        deferred.remove(command);
        long first = deferred.isEmpty() ? Long.MAX_VALUE : deferred.iterator().next().number;
        while (!pendingActions.isEmpty() && pendingActions.getFirst().number < first) {
            pendingActions.removeFirst().action.run();
        }
    }

    /**
     * Runs an action after all currently deferred commands have completed. The action never runs if no command is
     * deferred or the partition is lost.
     */
    void afterDeferred(Runnable action) {
        if (!deferred.isEmpty()) {
            pendingActions.addLast(new PendingAction(lastNumber, action));
        }
    }

    void close(String reason) {
        closed = true;
        List<Deferred> all = new ArrayList<>(loading);
        all.addAll(waiting);
        loading.clear();
        waiting.clear();
        deferred.clear();
        pendingActions.clear();
        all.forEach(command -> command.lost(reason));
    }

    /**
     * Starts loads, dividing the waiting commands among the free load slots because each load costs two thread
     * switches.
     */
    private void loadNext() {
        while (!closed && loads < MAX_CONCURRENT_LOADS && !waiting.isEmpty()) {
            int free = MAX_CONCURRENT_LOADS - loads;
            int count = Math.min(MAX_COMMANDS_PER_LOAD, (waiting.size() + free - 1) / free);
            List<Deferred> group = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                group.add(waiting.removeFirst());
            }
            loads++;
            loading.addAll(group);
            List<StateBase.Request> requests = group.stream()
                    .map(command -> new StateBase.Request(command.reads, command.rows))
                    .toList();
            rows.base().load(requests, Callback.of(done -> loaded(group), cause -> {
                if (!closed) {
                    onFailure.accept(cause);
                }
            }));
        }
    }

    private void loaded(List<Deferred> group) {
        loads--;
        for (Deferred command : group) {
            if (closed) {
                return;
            }
            loading.remove(command);
            command.loaded();
        }
        loadNext();
    }
}
