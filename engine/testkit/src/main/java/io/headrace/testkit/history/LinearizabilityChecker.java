/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a history is linearizable, that is, whether each call can be assigned a point between its invocation
 * and response such that the resulting order satisfies the model. Uses the Wing and Gong algorithm on each independent
 * part of the object, with Lowe's memoization: a combination of linearized calls and state is never explored twice.
 */
public final class LinearizabilityChecker<S, I, O> {
    /** Maximum number of configurations explored per part before the check aborts. */
    private static final int MAX_CONFIGURATIONS = 3_000_000;

    private final SequentialModel<S, I, O> model;

    public LinearizabilityChecker(SequentialModel<S, I, O> model) {
        this.model = model;
    }

    /**
     * Checks a history, whose calls may be listed in any order.
     *
     * @return null if the history is linearizable, otherwise a description of the violation
     */
    public @Nullable String check(List<Operation<I, O>> history) {
        Map<String, List<Operation<I, O>>> parts = new TreeMap<>();
        history.forEach(operation -> parts.computeIfAbsent(operation.part(), part -> new ArrayList<>())
                .add(operation));
        for (Map.Entry<String, List<Operation<I, O>>> part : parts.entrySet()) {
            String violation = new Search(part.getValue()).run();
            if (violation != null) {
                return part.getKey() + ": " + violation;
            }
        }
        return null;
    }

    /** An invocation or response in a time-ordered linked list. Linearized calls are unlinked from the list. */
    private static final class Event<I, O> {
        final Operation<I, O> operation;
        final int number;
        final long time;

        /** The matching response for an invocation, or null if this event is a response. */
        final @Nullable Event<I, O> response;

        @Nullable
        Event<I, O> before;

        @Nullable
        Event<I, O> after;

        Event(Operation<I, O> operation, int number, long time, @Nullable Event<I, O> response) {
            this.operation = operation;
            this.number = number;
            this.time = time;
            this.response = response;
        }

        void unlink() {
            if (before != null) {
                before.after = after;
            }
            if (after != null) {
                after.before = before;
            }
        }

        void relink() {
            if (before != null) {
                before.after = this;
            }
            if (after != null) {
                after.before = this;
            }
        }
    }

    private record LinearizedCall<S, I, O>(Event<I, O> call, S stateBefore) {}

    private record Configuration<S>(BitSet linearized, S state) {}

    private final class Search {
        private final List<Operation<I, O>> operations;
        private final Event<I, O> head;
        private final Deque<LinearizedCall<S, I, O>> order = new ArrayDeque<>();
        private final BitSet linearized = new BitSet();
        private final Set<Configuration<S>> visited = new HashSet<>();
        private S state = model.initial();
        private int remaining;
        private List<Operation<I, O>> best = List.of();

        Search(List<Operation<I, O>> operations) {
            this.operations = operations;
            List<Event<I, O>> events = new ArrayList<>();
            for (Operation<I, O> operation : operations) {
                int number = events.size() / 2;
                Event<I, O> response = new Event<>(operation, number, operation.returned(), null);
                events.add(new Event<>(operation, number, operation.invoked(), response));
                events.add(response);
                remaining += operation.isCompleted() ? 1 : 0;
            }
            events.sort(Comparator.comparingLong(event -> event.time));
            head = new Event<>(operations.get(0), -1, Long.MIN_VALUE, null);
            Event<I, O> last = head;
            for (Event<I, O> event : events) {
                last.after = event;
                event.before = last;
                last = event;
            }
        }

        @Nullable
        String run() {
            Event<I, O> cursor = head.after;
            // Try completed calls first, since incomplete ones usually need not be linearized at all.
            boolean completed = true;
            while (remaining > 0) {
                if (cursor != null && cursor.response != null) {
                    if (cursor.operation.isCompleted() == completed && tryLinearize(cursor)) {
                        cursor = head.after;
                        completed = true;
                    } else {
                        cursor = cursor.after;
                    }
                } else if (completed) {
                    cursor = head.after;
                    completed = false;
                } else if (order.isEmpty()) {
                    return describeViolation();
                } else {
                    Event<I, O> undone = undo();
                    cursor = undone.after;
                    completed = undone.operation.isCompleted();
                }
            }
            return null;
        }

        /**
         * Linearizes a call at the current point. Returns false if the model rejects it or the result was already
         * explored.
         */
        private boolean tryLinearize(Event<I, O> call) {
            S next = model.next(state, call.operation.input(), call.operation.output());
            if (next == null) {
                return false;
            }
            linearized.set(call.number);
            if (!visited.add(new Configuration<>((BitSet) linearized.clone(), next))) {
                linearized.clear(call.number);
                return false;
            }
            if (visited.size() > MAX_CONFIGURATIONS) {
                throw new IllegalStateException(
                        "search space is too large for a history of " + operations.size() + " calls");
            }
            order.push(new LinearizedCall<>(call, state));
            state = next;
            remaining -= call.operation.isCompleted() ? 1 : 0;
            unlink(call);
            if (order.size() > best.size()) {
                best = new ArrayList<>();
                order.descendingIterator().forEachRemaining(done -> best.add(done.call.operation));
            }
            return true;
        }

        private Event<I, O> undo() {
            LinearizedCall<S, I, O> last = order.pop();
            Event<I, O> call = last.call;
            state = last.stateBefore;
            linearized.clear(call.number);
            remaining += call.operation.isCompleted() ? 1 : 0;
            if (call.response != null) {
                call.response.relink();
            }
            call.relink();
            return call;
        }

        private void unlink(Event<I, O> call) {
            call.unlink();
            if (call.response != null) {
                call.response.unlink();
            }
        }

        private String describeViolation() {
            StringBuilder text = new StringBuilder("history is not linearizable. Longest linearizable prefix:");
            best.forEach(operation -> text.append("\n  ").append(operation));
            text.append("\nRemaining calls:");
            operations.stream()
                    .filter(operation -> !best.contains(operation))
                    .sorted(Comparator.comparingLong(Operation::invoked))
                    .forEach(operation -> text.append("\n  ").append(operation));
            return text.toString();
        }
    }
}
