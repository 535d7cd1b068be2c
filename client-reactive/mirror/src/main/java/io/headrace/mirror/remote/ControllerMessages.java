/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.control.StreamConfigConverter;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.codecs.control.MirrorEpoch;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.ScopeConfig;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.mirror.endpoint.GroupDefinition;
import io.headrace.mirror.endpoint.StreamEpoch;

/** Converts metadata to and from the controller's Protobuf messages, for endpoints that store it. Thread-safe. */
public final class ControllerMessages {
    private ControllerMessages() {}

    public static StreamConfig toProto(StreamName stream, StreamConfiguration settings) {
        return StreamConfigConverter.toProto(stream, settings);
    }

    public static ScopeConfig toProto(String scope, ScopeConfiguration settings) {
        return ScopeCalls.toProto(scope, settings);
    }

    public static MirrorEpoch toProto(StreamEpoch epoch) {
        return MirrorCalls.toProtoEpoch(epoch);
    }

    public static ReaderGroupConfiguration toProto(String scope, String name, GroupDefinition group) {
        return GroupCalls.toProto(scope, name, new GroupConfig(group.settings(), group.id(), group.generation()));
    }

    public static StreamConfiguration fromProto(StreamConfig stream) {
        return StreamConfigConverter.fromProto(stream);
    }

    public static ScopeConfiguration fromProto(ScopeConfig scope) {
        return ScopeCalls.fromProto(scope);
    }

    public static StreamEpoch fromProto(MirrorEpoch epoch) {
        return MirrorCalls.fromProtoEpoch(epoch);
    }

    public static GroupDefinition fromProto(ReaderGroupConfiguration group) {
        GroupConfig config = GroupCalls.fromProto(group);
        return new GroupDefinition(config.settings(), config.id(), config.generation());
    }
}
