/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.flink.api.common.functions.MapFunction;

/** Keeps what comes through a job in this JVM, under a name. A function is copied on its way to the job, so the records are static. */
final class Kept implements MapFunction<String, String> {
    private static final long serialVersionUID = 1L;
    private static final Map<String, Queue<String>> RECORDS = new ConcurrentHashMap<>();

    private final String name;

    Kept(String name) {
        this.name = name;
    }

    @Override
    public String map(String record) {
        queue(name).add(record);
        return record;
    }

    static List<String> of(String name) {
        return List.copyOf(queue(name));
    }

    private static Queue<String> queue(String name) {
        return RECORDS.computeIfAbsent(name, absent -> new ConcurrentLinkedQueue<>());
    }

    /** Says what is wrong with events {@code key/number}, of which each key should have had 0, 1 and so on; nothing if all is right. */
    static String disorder(List<String> events) {
        Map<String, Integer> next = new HashMap<>();
        for (String event : events) {
            int slash = event.indexOf('/');
            String key = event.substring(0, slash);
            int expected = next.getOrDefault(key, 0);
            if (Integer.parseInt(event.substring(slash + 1)) != expected) {
                return event + " instead of number " + expected;
            }
            next.put(key, expected + 1);
        }
        return "";
    }
}
