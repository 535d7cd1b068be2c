/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.ReaderGroup;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;

/**
 * The state of a reader group at one point in time. Cuts are keyed by {@code scope/stream}. Not to be implemented by
 * applications: later versions may add methods.
 */
public interface ReaderGroupDescription {
    /**
     * A member of the group.
     *
     * @param name the reader name
     * @param session empty for a reader that sends no heartbeats, such as the Pravega client's
     * @param offsets the byte offsets at which other members would resume, keyed by qualified segment name; -1 denotes
     *     the end of a segment
     */
    record Member(String name, Optional<Session> session, SortedMap<String, Long> offsets) {}

    /**
     * The session of a member.
     *
     * @param timeout the member's {@link ConsumerOptions#sessionTimeout}
     * @param lastHeartbeat the approximate time of the last heartbeat, if known. {@link ReaderGroup#changes} omits it.
     */
    record Session(Duration timeout, Optional<Instant> lastHeartbeat) {}

    /**
     * A checkpoint in progress.
     *
     * @param name the checkpoint name
     * @param waitingFor the readers that have not yet passed the checkpoint
     */
    record PendingCheckpoint(String name, SortedSet<String> waitingFor) {}

    /** Returns the ID that distinguishes the group from a deleted group of the same name. */
    UUID id();

    /** Returns a number that increases with every change to the group with this {@link #id}. */
    long revision();

    /** Returns the members, ordered by name. */
    List<Member> members();

    /** Returns the qualified names of each member's segments, keyed by reader name. */
    SortedMap<String, SortedSet<String>> assignments();

    /** Returns the qualified names of the segments that wait for a reader. */
    SortedSet<String> unassignedSegments();

    /** Returns the checkpoints in progress, oldest first. */
    List<PendingCheckpoint> pendingCheckpoints();

    /** Returns the cuts of the last completed checkpoint, or an empty map if there is none. */
    SortedMap<String, StreamCut> lastCheckpoint();

    /**
     * Returns the last reported reader positions. For unassigned segments, a cut holds the offset at which the next reader
     * will start. Fully read streams are omitted.
     */
    SortedMap<String, StreamCut> lastKnownCuts();

    /**
     * Returns the positions from which the group would resume if all readers failed now. Resetting to these cuts loses no
     * events but may redeliver some.
     */
    SortedMap<String, StreamCut> confirmedCuts();

    /** Returns the dead-letter stream that a joining member has last named. Resets and Pravega readers may clear it. */
    Optional<StreamName> deadLetterStream();
}
