/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ProtocolException;
import io.headrace.client.Serializer;
import io.headrace.client.StateModel;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.format.GroupRecordFormat;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.revision.SharedState;
import io.headrace.codecs.name.Names;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.List;

/** The {@link StateModel} for reader group state, which is shared through a stream. */
final class GroupModel implements StateModel<GroupState, GroupRecord> {
    private static final Serializer<GroupRecord> CHANGES = new Serializer<>() {
        @Override
        public byte[] serialize(GroupRecord change) {
            return GroupRecordFormat.toBytes(change);
        }

        @Override
        public GroupRecord deserialize(ByteBuffer bytes) {
            return GroupRecordFormat.fromBytes(Unpooled.wrappedBuffer(bytes));
        }
    };

    private static final Serializer<GroupState> STATES = new Serializer<>() {
        @Override
        public byte[] serialize(GroupState state) {
            return GroupRecordFormat.toBytes(new Replace(state));
        }

        @Override
        public GroupState deserialize(ByteBuffer bytes) {
            GroupRecord first = CHANGES.deserialize(bytes);
            if (first instanceof Start start) {
                return GroupState.of(start);
            }
            if (first instanceof Replace replace) {
                return replace.state();
            }
            throw new ProtocolException("invalid initial reader group record: " + first);
        }
    };

    /** Returns the stream that stores a group's state. */
    static StreamName stateStream(String scope, String group) {
        return new StreamName(scope, Names.readerGroupStream(group));
    }

    /** Creates a local replica of a group's state. */
    static SharedState<GroupState, GroupRecord> createReplica(LoopResources resources, String scope, String group) {
        return new SharedState<>(resources, stateStream(scope, group), new GroupModel());
    }

    @Override
    public GroupState apply(GroupState state, GroupRecord change) {
        return state.apply(change);
    }

    @Override
    public GroupState applyAll(GroupState state, List<? extends GroupRecord> changes) {
        return state.applyAll(changes);
    }

    @Override
    public Serializer<GroupState> states() {
        return STATES;
    }

    @Override
    public Serializer<GroupRecord> changes() {
        return CHANGES;
    }
}
