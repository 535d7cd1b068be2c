/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The names of the last streams and tables that a partition has deleted. Not durable, so each owner counts afresh. */
final class RecentDeletions {
    static final int CAPACITY = 1_024;

    private final Deque<StreamName> names = new ArrayDeque<>();
    private long count;

    void add(StreamName name) {
        if (names.size() == CAPACITY) {
            names.removeFirst();
        }
        names.addLast(name);
        count++;
    }

    StreamReply.Deletions since(StreamCommand.ListDeletions previous, long owner) {
        long added = count - previous.count();
        boolean isComplete = previous.owner() == owner && added >= 0 && added <= names.size();
        return new StreamReply.Deletions(
                owner,
                count,
                isComplete,
                isComplete && added > 0
                        ? names.stream().skip(names.size() - added).toList()
                        : List.of());
    }
}
