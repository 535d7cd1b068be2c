/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableVersion;
import io.headrace.testkit.history.LinearizabilityChecker;
import io.headrace.testkit.history.Operation;
import io.headrace.testkit.history.SequentialModel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs concurrent reads and conditional updates and removals on a few table keys, and verifies that the history is
 * linearizable. Values are unique, so a value identifies its version.
 */
final class TableWorkload extends Workload {
    static final int KEY_BYTES = 8;

    private static final int CLIENTS = 4;
    private static final int KEYS = 3;

    /** Keys are rotated after this many values, because long single-key histories are slow to check. */
    private static final int VALUES_PER_KEY_SET = 500;

    private static final String ABSENT = "";
    private static final String YES = "yes";
    private static final String NO = "no";

    private final HeadraceClient client;
    private final TableName table;
    private final AtomicLong logicalClock = new AtomicLong();
    private final AtomicLong values = new AtomicLong();
    private final List<Operation<Input, String>> history = Collections.synchronizedList(new ArrayList<>());

    private sealed interface Input {
        /** A read, whose output is the value. */
        record Get() implements Input {}

        /** A compare-and-set, whose output is whether the value changed from {@code from} to {@code to}. */
        record CompareAndSet(String from, String to) implements Input {}
    }

    private static final SequentialModel<String, Input, String> MODEL = new SequentialModel<>() {
        @Override
        public String initial() {
            return ABSENT;
        }

        @Override
        public @Nullable String next(String state, Input input, @Nullable String output) {
            if (input instanceof Input.CompareAndSet swap) {
                boolean done = state.equals(swap.from());
                boolean possible = output == null ? done : done == output.equals(YES);
                return possible ? (done ? swap.to() : state) : null;
            }
            return state.equals(output) ? state : null;
        }
    };

    /** A client's last observed entry for a key. The entry is null if the key was absent. */
    private record Observation(@Nullable TableEntry<String, String> entry) {
        String value() {
            return entry == null ? ABSENT : entry.value();
        }
    }

    TableWorkload(HeadraceClient client, TableName table) {
        super("table", 100, CLIENTS);
        this.client = client;
        this.table = table;
    }

    @Override
    void start() {
        for (int i = 0; i < CLIENTS; i++) {
            int number = i;
            run(() -> new Worker(number).runLoop());
        }
    }

    @Override
    void check() {
        assertThat(new LinearizabilityChecker<>(MODEL).check(history)).isNull();
    }

    private final class Worker {
        private final KeyValueTable<String, String> entries =
                client.table(table, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8());
        private final Random random;
        private final Map<String, Observation> observations = new HashMap<>();

        Worker(int number) {
            random = new Random(number);
        }

        void runLoop() {
            while (!isStopped()) {
                String key =
                        String.format(Locale.ROOT, "%06d-%d", values.get() / VALUES_PER_KEY_SET, random.nextInt(KEYS));
                Observation last = observations.get(key);
                if (last == null || random.nextInt(3) == 0) {
                    get(key);
                } else {
                    String to = last.entry() != null && random.nextInt(8) == 0
                            ? ABSENT
                            : Long.toString(values.incrementAndGet());
                    compareAndSet(key, last, to);
                }
                throttle(5);
            }
        }

        private void get(String key) {
            long invoked = logicalClock.incrementAndGet();
            try {
                Observation found = new Observation(entries.get(key).blockingGet());
                record(key, new Input.Get(), found.value(), invoked);
                observations.put(key, found);
                recordSuccess();
            } catch (HeadraceException e) {
                recordFailure();
            }
        }

        private void compareAndSet(String key, Observation last, String to) {
            Input input = new Input.CompareAndSet(last.value(), to);
            observations.remove(key);
            long invoked = logicalClock.incrementAndGet();
            try {
                change(key, last.entry(), to);
                record(key, input, YES, invoked);
                recordSuccess();
            } catch (ConflictException e) {
                record(key, input, NO, invoked);
                recordSuccess();
            } catch (HeadraceException e) {
                history.add(new Operation<>(key, input, null, invoked, Operation.NEVER));
                recordFailure();
            }
        }

        private void change(String key, @Nullable TableEntry<String, String> from, String to) {
            if (from == null) {
                entries.putIfAbsent(key, to).ignoreElement().blockingAwait();
                return;
            }
            TableVersion version = from.version();
            if (to.equals(ABSENT)) {
                entries.removeIfVersion(key, version).blockingAwait();
            } else {
                entries.putIfVersion(key, to, version).ignoreElement().blockingAwait();
            }
        }

        private void record(String key, Input input, String output, long invoked) {
            history.add(new Operation<>(key, input, output, invoked, logicalClock.incrementAndGet()));
        }
    }
}
