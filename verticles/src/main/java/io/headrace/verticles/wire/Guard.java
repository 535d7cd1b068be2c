/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AdminRequest;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.SegmentRequest.MergeSegments;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.security.Access;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Level;
import io.headrace.security.Permission;
import io.headrace.security.Resource;
import io.headrace.security.StoreToken;
import io.headrace.security.StoreToken.Verdict;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.quota.Shares;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the requests and writers on one connection against their tokens. Confined to the connection's event loop.
 */
final class Guard {
    /** The access level that a request requires. */
    enum Need {
        READ,
        UPDATE,
        /** Requires the internal cluster token, which clients never request. */
        CLUSTER
    }

    /** The required access by request type. Unlisted types are denied. */
    static final Map<Class<? extends Request>, Need> NEEDS = Map.ofEntries(
            Map.entry(AppendCommand.SetupAppend.class, Need.UPDATE),
            Map.entry(SegmentRequest.ReadSegment.class, Need.READ),
            Map.entry(SegmentRequest.GetStreamSegmentInfo.class, Need.READ),
            Map.entry(SegmentRequest.GetSegmentAttribute.class, Need.READ),
            Map.entry(SegmentRequest.UpdateSegmentAttribute.class, Need.UPDATE),
            Map.entry(SegmentRequest.SealSegment.class, Need.UPDATE),
            Map.entry(SegmentRequest.TruncateSegment.class, Need.UPDATE),
            Map.entry(SegmentRequest.CreateTransientSegment.class, Need.UPDATE),
            Map.entry(MergeSegments.class, Need.UPDATE),
            Map.entry(SegmentRequest.MergeSegmentsBatch.class, Need.CLUSTER),
            Map.entry(SegmentRequest.CreateSegment.class, Need.CLUSTER),
            Map.entry(SegmentRequest.DeleteSegment.class, Need.CLUSTER),
            Map.entry(SegmentRequest.UpdateSegmentPolicy.class, Need.CLUSTER),
            Map.entry(TableRequest.ReadTable.class, Need.READ),
            Map.entry(TableRequest.ReadTableKeys.class, Need.READ),
            Map.entry(TableRequest.ReadTableEntries.class, Need.READ),
            Map.entry(TableRequest.ReadTableEntriesDelta.class, Need.READ),
            Map.entry(TableRequest.GetTableSegmentInfo.class, Need.READ),
            Map.entry(TableRequest.UpdateTableEntries.class, Need.UPDATE),
            Map.entry(TableRequest.RemoveTableKeys.class, Need.UPDATE),
            Map.entry(TableRequest.CreateTableSegment.class, Need.UPDATE),
            Map.entry(TableRequest.DeleteTableSegment.class, Need.UPDATE),
            Map.entry(AdminRequest.FlushToStorage.class, Need.CLUSTER),
            Map.entry(AdminRequest.ListStorageChunks.class, Need.CLUSTER));

    /** Interval at which writer authorization is rechecked. */
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Maximum number of cached tokens. The cache avoids verifying a token repeatedly. */
    private static final int KNOWN = 16;

    private final WireConnection connection;
    private final LogLimiter log;
    private final Access access;
    private final Shares shares;
    private final Map<String, StoreToken> known = new LinkedHashMap<>(0, 0.75f, true);

    /** The {@link System#nanoTime} of the last writer check. */
    private long writersChecked = System.nanoTime();

    Guard(WireConnection connection, WireNode node) {
        this.connection = connection;
        this.log = node.log();
        this.access = node.access();
        this.shares = node.shares();
    }

    /** Returns whether a request is authorized. If not, sends the error reply. */
    boolean admits(Request request) {
        Verdict verdict = check(request);
        if (verdict != Verdict.ALLOWED) {
            refuse(request, verdict);
        }
        return verdict == Verdict.ALLOWED && hasRoomFor(request);
    }

    /**
     * Charges the connection to the first principal that uses it, and closes it if the connection quota is exceeded.
     */
    private boolean hasRoomFor(Request request) {
        if (access == Access.OPEN || connection.flow().isPartOfShare()) {
            return true;
        }
        Shares.Connected connected = shares.connect(token(request).bearer());
        connection.flow().isPartOf(connected.share());
        if (!connected.isAllowed()) {
            String reason = connected.share().tooManyConnections();
            connection.send(new ErrorMessage(request.requestId(), request.segment(), reason, ErrorMessage.UNSPECIFIED));
            connection.fail(reason);
        }
        return connected.isAllowed();
    }

    /**
     * Returns whether a command only reads data.
     *
     * @param type the command type code
     */
    static boolean isRead(int type) {
        return NEEDS.get(WireDecoder.typeOf(type)) == Need.READ;
    }

    private void refuse(Request request, Verdict verdict) {
        log.warn(
                "Denied request from {}: {} on segment {}: {}",
                connection.peer(),
                request.getClass().getSimpleName(),
                request.segment(),
                note(request, verdict));
        if (verdict == Verdict.REFUSED && request instanceof AppendCommand.SetupAppend setup) {
            connection.submit(
                    new SegmentCommand.GetAttribute(setup.segment(), setup.writerId()),
                    new RefusedWriter(connection, setup.requestId(), setup.segment()));
        } else {
            int code = verdict == Verdict.RENEW ? AuthTokenCheckFailed.EXPIRED : AuthTokenCheckFailed.CHECK_FAILED;
            connection.send(new AuthTokenCheckFailed(request.requestId(), code));
        }
    }

    /** Records a denial in the audit trail, unless the token only needs renewal. Returns the denial reason. */
    private String note(Request request, Verdict verdict) {
        StoreToken token = token(request);
        Origin from = new Origin(Origin.STORE, String.valueOf(connection.peer().hostAddress()));
        if (!token.problem().isEmpty()) {
            access.audit().add(AuditEvent.loginRefused(from, token.bearer(), token.problem()));
            return token.problem();
        }
        if (verdict == Verdict.RENEW) {
            return "token for " + token.bearer() + " is no longer valid";
        }
        Need need = needOf(request);
        boolean isForUsers = need == Need.READ || need == Need.UPDATE;
        Resource resource = SegmentName.parse(request.segment())
                .filter(name -> isForUsers)
                .map(name -> Resource.ofSegments(name.scope(), name.stream()))
                .orElse(Resource.ROOT);
        Permission needed = need == Need.READ ? Permission.read(resource) : Permission.update(resource);
        Level present = isForUsers ? token.levelOf(request.segment(), System.currentTimeMillis()) : Level.NONE;
        access.audit()
                .add(AuditEvent.refused(from, token.bearer(), request.getClass().getSimpleName(), needed, present));
        return "requires " + needed + ", but the token for " + token.bearer() + " grants " + present;
    }

    /**
     * Closes the connection if a writer is no longer authorized to append. If still permitted, the client then obtains
     * a new token and sets up its writers again. Should be called several times per second.
     */
    void checkWriters(Collection<Writer> writers, long now) {
        if (now - writersChecked > CHECK_NANOS) {
            writersChecked = now;
            long millis = System.currentTimeMillis();
            writers.stream()
                    .filter(writer -> !writer.isAllowed(millis))
                    .findFirst()
                    .ifPresent(Writer::expire);
        }
    }

    StoreToken token(Request request) {
        StoreToken token = known.get(request.delegationToken());
        if (token == null) {
            token = access.read(request.delegationToken());
            known.put(request.delegationToken(), token);
            if (known.size() > KNOWN) {
                known.remove(known.keySet().iterator().next());
            }
        }
        return token;
    }

    private Verdict check(Request request) {
        if (access == Access.OPEN) {
            return Verdict.ALLOWED;
        }
        Need need = needOf(request);
        StoreToken token = token(request);
        long now = System.currentTimeMillis();
        if (need == null) {
            return Verdict.REFUSED;
        } else if (need == Need.CLUSTER) {
            return token.checkCluster(now);
        }
        Level level = need == Need.READ ? Level.READ : Level.READ_UPDATE;
        Verdict verdict = token.check(request.segment(), level, now);
        // A merge deletes its source, so authorize the source as well.
        return verdict == Verdict.ALLOWED && request instanceof MergeSegments merge
                ? token.check(merge.source(), level, now)
                : verdict;
    }

    private static @Nullable Need needOf(Request request) {
        // Clients delete the transient segment for a large event if it was not merged.
        boolean isOwn =
                request instanceof SegmentRequest.DeleteSegment && SegmentName.isTransientSegment(request.segment());
        return isOwn ? Need.UPDATE : NEEDS.get(request.getClass());
    }
}
