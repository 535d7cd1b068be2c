/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.MirroredNotice;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.CombinedStream;
import io.headrace.engine.streams.api.ScopeConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the settings of a mirror's source scope, and applies them when the mirror releases the scope. Until then, appends must not
 * create streams. The target stores them because the source may be lost by the time of the release.
 *
 * <p>A mirror copies a combined stream and its sources as ordinary streams. It preserves their segment numbers, and thus their slots.
 * Each stream joins the combination when it is released, so that no append escapes it.
 */
final class MirroredScopeHandler {
    private MirroredScopeHandler() {}

    static void store(StreamCommand.MirrorScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = ScopeLifecycle.checkSettings(command.scope(), command.configuration(), replyTo, c);
        if (scope == null) {
            return;
        }
        Row.MirroredScopeRow stored = scope.mirrored;
        Row.MirroredScopeRow row = new Row.MirroredScopeRow(
                command.scope(), command.mirror(), command.configuration(), command.combined());
        // A source without settings, such as Pravega, leaves those of the target alone.
        boolean isDefault = !row.hasSettings();
        String conflict = findConflict(scope, row, isDefault, c);
        if (conflict != null) {
            c.fail(
                    replyTo,
                    StreamReply.Code.FAILED_PRECONDITION,
                    "cannot mirror scope " + row.scope() + ": " + conflict);
            return;
        }
        if (!isDefault) {
            c.put(row);
        } else if (stored != null && stored.mirror().equals(row.mirror())) {
            c.remove(stored);
        }
        c.reply(replyTo, new StreamReply.ScopeMirrored(false));
    }

    private static @Nullable String findConflict(
            ScopeData scope, Row.MirroredScopeRow row, boolean isDefault, StreamsContext c) {
        Row.MirroredScopeRow stored = scope.mirrored;
        CombinedStream combined = row.combined();
        if (scope.combined != null) {
            return "it has a combined stream on the target; delete the scope there or, to finish an interrupted release, add --source-lost";
        } else if (stored != null && !stored.mirror().equals(row.mirror())) {
            return isDefault && stored.combined() == null
                    ? null
                    : "its settings on the target belong to mirror " + stored.mirror()
                            + "; resume that mirror, or delete the scope there";
        } else if (!isDefault && !c.isUpgraded()) {
            return "copying its settings requires version 0.5.0 on all nodes of the target; finish the upgrade";
        } else if (combined == null) {
            return null;
        } else if (scope.userStreams > 0 && (stored == null || !combined.equals(stored.combined()))) {
            return "its combined stream would lack the events of the " + scope.userStreams
                    + " streams that the target already has; delete the scope there";
        }
        return CombinedStreamManager.findProblem(combined, row.configuration());
    }

    /** Rejects the creation of a stream that the awaited combined stream would lack. Returns false if it may proceed. */
    static boolean rejectIfMirrored(
            ScopeData scope, StreamName stream, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        boolean isRejected = scope.mirrored != null && scope.mirrored.combined() != null && stream.isUserStream();
        if (isRejected) {
            c.fail(replyTo, StreamReply.Code.INVALID_ARGUMENT, MirroredNotice.of("scope " + stream.scope()));
        }
        return isRejected;
    }

    /** Returns the settings that await a scope's release, if any. */
    static StreamReply.@Nullable MirroredSettings describe(ScopeData scope) {
        Row.MirroredScopeRow stored = scope.mirrored;
        return stored == null || !stored.hasSettings()
                ? null
                : new StreamReply.MirroredSettings(stored.configuration(), stored.combined());
    }

    static void release(StreamCommand.ReleaseScope command, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        ScopeData scope = c.state().scope(command.scope());
        if (command.isRecovery()) {
            LineageRecorder.markRestored(command.scope(), c);
        }
        Row.MirroredScopeRow stored = scope == null ? null : scope.mirrored;
        if (stored == null || !stored.mirror().equals(command.mirror())) {
            c.reply(replyTo, new StreamReply.ScopeMirrored(false));
            return;
        }
        boolean isComplete = stored.combined() == null ? stored.hasSettings() : adopt(stored.combined(), stored, c);
        if (isComplete) {
            c.put(new Row.ScopeConfigurationRow(stored.scope(), stored.configuration()));
            c.remove(stored);
        } else {
            // A repeated release must get the same reply.
            c.put(new Row.MirroredScopeRow(stored.scope(), stored.mirror(), ScopeConfiguration.DEFAULT, null));
        }
        c.reply(replyTo, new StreamReply.ScopeMirrored(!isComplete));
    }

    /** Makes a mirrored stream the scope's combined stream. Returns false if the mirror has not copied a suitable one. */
    private static boolean adopt(CombinedStream combined, Row.MirroredScopeRow stored, StreamsContext c) {
        StreamName name = new StreamName(stored.scope(), combined.name());
        c.state().cache.load(name);
        StreamData stream = c.state().stream(name);
        if (stream == null
                || !stored.mirror().equals(stream.mirror)
                || stream.isSealed()
                || stream.row.currentEpoch() != 0
                || stream.current().segments().size() != combined.segments()) {
            return false;
        }
        int first = SegmentName.numberOf(stream.current().segments().get(0).id());
        // The combined stream can have copies of deleted and lost streams, whose segment numbers are unknown. If a new
        // stream of the same name reused one, different events would have the same origin. A random start makes the
        // chance about one in a million.
        int minSourceNumber = new SplittableRandom(c.now() ^ stored.mirror().hashCode()).nextInt(1 << 20, 1 << 30);
        c.put(new Row.CombinedStreamRow(stored.scope(), combined, first, minSourceNumber, false));
        return true;
    }
}
