/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.ContinuationToken;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.ProblemsResponse;
import io.headrace.codecs.control.SegmentId;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.codecs.control.SegmentsAtTime;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamIdentity;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.SuccessorResponse;
import io.headrace.codecs.control.Tags;
import io.headrace.codecs.control.TxnId;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.verticles.cluster.ReportedProblem;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts engine types to Protobuf messages. */
final class ToProto {
    private ToProto() {}

    static ContinuationToken token(String token) {
        return ContinuationToken.newBuilder().setToken(token).build();
    }

    static StreamInfo info(StreamName stream) {
        return StreamInfo.newBuilder()
                .setScope(stream.scope())
                .setStream(stream.stream())
                .build();
    }

    /**
     * Builds a segment ID.
     *
     * @param stream the stream from the request. Only its names are copied, because it may carry megabytes of unknown
     *     fields and a response may list thousands of segments
     */
    static SegmentId segmentId(StreamInfo stream, long id) {
        return SegmentId.newBuilder()
                .setStreamInfo(info(FromProto.stream(stream)))
                .setSegmentId(id)
                .build();
    }

    static TxnId transaction(UUID id) {
        return TxnId.newBuilder()
                .setHighBits(id.getMostSignificantBits())
                .setLowBits(id.getLeastSignificantBits())
                .build();
    }

    static io.headrace.codecs.control.SegmentRange range(StreamInfo stream, SegmentRange range) {
        return io.headrace.codecs.control.SegmentRange.newBuilder()
                .setSegmentId(segmentId(stream, range.id()))
                .setMinKey(range.low())
                .setMaxKey(range.high())
                .build();
    }

    static SegmentRanges ranges(StreamInfo stream, List<SegmentRange> segments) {
        SegmentRanges.Builder ranges = SegmentRanges.newBuilder();
        segments.forEach(segment -> ranges.addSegmentRanges(range(stream, segment)));
        return ranges.build();
    }

    /**
     * Returns the start offsets for reading. A segment that the stream cut does not reach starts at 0, because clients
     * interpret a negative offset as a fully read segment.
     */
    static SegmentsAtTime head(StreamInfo stream, StreamCut cut) {
        SegmentsAtTime.Builder head = SegmentsAtTime.newBuilder();
        cut.offsets()
                .forEach((id, offset) -> head.addSegmentsBuilder()
                        .setSegmentId(segmentId(stream, id))
                        .setOffset(Math.max(0, offset)));
        return head.build();
    }

    static SuccessorResponse successors(StreamInfo stream, StreamReply.Successors reply) {
        SuccessorResponse.Builder response = SuccessorResponse.newBuilder();
        for (StreamReply.Successor successor : reply.successors()) {
            response.addSegmentsBuilder()
                    .setSegment(range(stream, successor.segment()))
                    .addAllValue(successor.predecessors());
        }
        return response.build();
    }

    /** Includes the lineage, which readers and writers need to check and label positions. */
    static StreamConfig configuration(StreamReply.Configuration reply) {
        StreamConfig.Builder config =
                configuration(reply.stream(), reply.configuration()).toBuilder().setIsMirrored(reply.isMirrored());
        Lineage lineage = reply.lineage();
        if (lineage != null) {
            var proto = config.getLineageBuilder().setHistory(lineage.history());
            lineage.forks()
                    .forEach(fork -> proto.addForksBuilder()
                            .setHistory(fork.history())
                            .putAllEnd(fork.end().offsets()));
        }
        return config.build();
    }

    static StreamConfig configuration(StreamName stream, StreamConfiguration configuration) {
        StreamConfig.Builder config = StreamConfig.newBuilder()
                .setStreamInfo(info(stream))
                .setScalingPolicy(scaling(configuration.scaling()))
                .setTags(Tags.newBuilder().addAllTag(configuration.tags()))
                .setTimestampAggregationTimeout(configuration.timestampAggregationTimeoutMillis())
                .setRolloverSizeBytes(configuration.rolloverBytes())
                .setFormat(
                        configuration.storesRecords()
                                ? StreamConfig.Format.FORMAT_RECORDS
                                : StreamConfig.Format.FORMAT_VALUES);
        RetentionPolicy retention = configuration.retention();
        if (retention != null) {
            config.setRetentionPolicy(retention(retention));
        }
        return config.build();
    }

    private static io.headrace.codecs.control.ScalingPolicy scaling(ScalingPolicy policy) {
        return io.headrace.codecs.control.ScalingPolicy.newBuilder()
                .setScaleType(io.headrace.codecs.control.ScalingPolicy.ScalingPolicyType.valueOf(
                        policy.type().name()))
                .setTargetRate(policy.targetRate())
                .setScaleFactor(policy.scaleFactor())
                .setMinNumSegments(policy.minSegments())
                .build();
    }

    private static io.headrace.codecs.control.RetentionPolicy retention(RetentionPolicy policy) {
        return io.headrace.codecs.control.RetentionPolicy.newBuilder()
                .setRetentionType(io.headrace.codecs.control.RetentionPolicy.RetentionPolicyType.valueOf(
                        policy.type().name()))
                .setRetentionParam(policy.min())
                .setRetentionMax(policy.max())
                .build();
    }

    /** Converts a reader group configuration. Null maps to the empty message, as the protocol requires. */
    static io.headrace.codecs.control.ReaderGroupConfiguration readerGroup(
            String scope, String group, @Nullable ReaderGroupConfiguration configuration) {
        if (configuration == null) {
            return io.headrace.codecs.control.ReaderGroupConfiguration.getDefaultInstance();
        }
        io.headrace.codecs.control.ReaderGroupConfiguration.Builder message =
                io.headrace.codecs.control.ReaderGroupConfiguration.newBuilder()
                        .setScope(scope)
                        .setReaderGroupName(group)
                        .setGroupRefreshTimeMillis(configuration.groupRefreshMillis())
                        .setAutomaticCheckpointIntervalMillis(configuration.automaticCheckpointMillis())
                        .setMaxOutstandingCheckpointRequest(configuration.maxOutstandingCheckpoints())
                        .setRetentionType(configuration.retentionType())
                        .setGeneration(configuration.generation())
                        .setReaderGroupId(configuration.id().toString())
                        .setRolloverSizeBytes(configuration.rolloverBytes());
        configuration.startCuts().forEach((stream, cut) -> message.addStartingStreamCuts(cut(stream, cut)));
        configuration.endCuts().forEach((stream, cut) -> message.addEndingStreamCuts(cut(stream, cut)));
        return message.build();
    }

    static io.headrace.codecs.control.StreamCut cut(StreamName stream, StreamCut cut) {
        Map<Long, Long> offsets = cut.offsets();
        return io.headrace.codecs.control.StreamCut.newBuilder()
                .setStreamInfo(info(stream))
                .putAllCut(offsets)
                .build();
    }

    static KeyValueTableConfig table(String scope, String table, @Nullable TableConfiguration configuration) {
        if (configuration == null) {
            return KeyValueTableConfig.getDefaultInstance();
        }
        return KeyValueTableConfig.newBuilder()
                .setScope(scope)
                .setKvtName(table)
                .setPartitionCount(configuration.partitions())
                .setPrimaryKeyLength(configuration.primaryKeyLength())
                .setSecondaryKeyLength(configuration.secondaryKeyLength())
                .setRolloverSizeBytes(configuration.rolloverBytes())
                .build();
    }

    static ProblemsResponse problems(List<ReportedProblem> problems) {
        ProblemsResponse.Builder response = ProblemsResponse.newBuilder();
        problems.forEach(problem -> response.addProblemsBuilder()
                .setKind(problem.kind())
                .setSubject(problem.subject())
                .setMessage(problem.message())
                .setRemedy(problem.remedy()));
        return response.build();
    }

    static StreamIdentity identity(StreamReply.@Nullable Identity identity) {
        return identity == null
                ? StreamIdentity.getDefaultInstance()
                : StreamIdentity.newBuilder()
                        .setId(identity.id().toString())
                        .setFirstSegmentNumber(identity.firstNumber())
                        .build();
    }
}
