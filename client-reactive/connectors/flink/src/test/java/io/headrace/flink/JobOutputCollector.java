/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.flink.api.common.functions.MapFunction;

/**
 * Collects the records of an in-process job under a name. Storage is static because Flink copies functions on
 * submission.
 */
final class JobOutputCollector implements MapFunction<String, String> {
    private static final long serialVersionUID = 1L;
    private static final Map<String, Queue<String>> RECORDS = new ConcurrentHashMap<>();

    private final String name;

    JobOutputCollector(String name) {
        this.name = name;
    }

    @Override
    public String map(String record) {
        queue(name).add(record);
        return record;
    }

    static List<String> records(String name) {
        return List.copyOf(queue(name));
    }

    private static Queue<String> queue(String name) {
        return RECORDS.computeIfAbsent(name, absent -> new ConcurrentLinkedQueue<>());
    }

    /**
     * Checks that {@code key/number} events are numbered consecutively from 0 per key. Returns the first violation, or
     * an empty string.
     */
    static String findOrderViolation(List<String> events) {
        Map<String, Integer> next = new HashMap<>();
        for (String event : events) {
            int slash = event.indexOf('/');
            String key = event.substring(0, slash);
            int expected = next.getOrDefault(key, 0);
            if (Integer.parseInt(event.substring(slash + 1)) != expected) {
                return "expected number " + expected + ", got " + event;
            }
            next.put(key, expected + 1);
        }
        return "";
    }
}
