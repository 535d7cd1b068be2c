/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.record.KeySelection;
import java.util.List;

/**
 * An operation and the resources that it applies to. Create one with {@link Operation#on}.
 *
 * @param scope the target's scope, or empty if it has none
 * @param name the name of the stream, reader group, table or user, or empty for other targets
 * @param streams the streams of a reader group, as far as they are known
 * @param keys the keys that the action reads or writes, which matter only to tickets
 */
public record Action(Operation operation, String scope, String name, List<Resource> streams, KeySelection keys) {
    public Action {
        streams = List.copyOf(streams);
    }

    /** Returns the action that creates a stream. Clients create the state streams of their reader groups themselves. */
    public static Action createStream(String scope, String stream) {
        return (Names.isReaderGroupStream(stream) ? Operation.CREATE_GROUP_STREAM : Operation.CREATE_STREAM)
                .on(scope, stream);
    }

    /**
     * Returns the action that appends as a producer. A producer fences others of the same name and advances their
     * sequence number, so append permission covers only the random names of anonymous producers.
     */
    public static Action produce(String scope, String stream, String producer) {
        return (Names.isEphemeralProducer(producer) ? Operation.APPEND_STREAM : Operation.WRITE_STREAM)
                .on(scope, stream)
                .withKeys(KeySelection.NONE);
    }

    /** Returns this action for a reader group that reads the given streams; see {@link Resource#ofSegments}. */
    public Action withStreams(List<Resource> groupStreams) {
        return new Action(operation, scope, name, groupStreams, keys);
    }

    /** Returns this action for the given keys, instead of all. */
    public Action withKeys(KeySelection selected) {
        return new Action(operation, scope, name, streams, selected);
    }

    /** Returns this action for a reader group that reads the given stream. */
    public Action withStream(String streamScope, String stream) {
        return withStreams(List.of(Resource.ofSegments(streamScope, stream)));
    }

    /** Returns the target as the audit trail names it. */
    Resource target() {
        return switch (operation.target()) {
            case SERVER -> Resource.ROOT;
            case ACCOUNT -> Resource.account(name);
            case SUBJECT -> new Resource(scope + "/subject:" + name);
            case SCOPE -> Resource.scope(scope);
            case STREAM -> Resource.stream(scope, name);
            case GROUP -> Resource.readerGroup(scope, name);
            case TABLE -> Resource.table(scope, name);
        };
    }

    /** Returns the resource on which access to the target is granted. */
    Resource governingResource() {
        return switch (operation.target()) {
            case ACCOUNT, SUBJECT -> Resource.ACCOUNTS;
            case STREAM -> Resource.ofSegments(scope, name);
            case SERVER, SCOPE, GROUP, TABLE -> target();
        };
    }
}
