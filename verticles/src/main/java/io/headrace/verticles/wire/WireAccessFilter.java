/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.AdminRequest;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.SegmentRequest.MergeSegments;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.security.AccessService;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.StoreToken;
import io.headrace.security.StoreToken.Verdict;
import io.headrace.verticles.quota.QuotaManager;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Maps the requests on one connection to operations, and rejects those that the {@link Authorizer} denies.
 * Confined to the connection's event loop.
 */
final class WireAccessFilter {
    /** The operation by request type. A type without an entry cannot be registered. */
    static final Map<Class<? extends Request>, Operation> OPERATIONS = Map.ofEntries(
            Map.entry(AppendCommand.SetupAppend.class, Operation.WRITE_STREAM),
            Map.entry(SegmentRequest.ReadSegment.class, Operation.READ_STREAM),
            Map.entry(SegmentRequest.GetStreamSegmentInfo.class, Operation.LOCATE_SEGMENTS),
            Map.entry(SegmentRequest.GetSegmentAttribute.class, Operation.READ_STREAM),
            Map.entry(SegmentRequest.UpdateSegmentAttribute.class, Operation.WRITE_STREAM),
            Map.entry(SegmentRequest.SealSegment.class, Operation.WRITE_STREAM),
            Map.entry(SegmentRequest.TruncateSegment.class, Operation.WRITE_STREAM),
            Map.entry(SegmentRequest.CreateTransientSegment.class, Operation.WRITE_STREAM),
            Map.entry(MergeSegments.class, Operation.WRITE_STREAM),
            Map.entry(SegmentRequest.MergeSegmentsBatch.class, Operation.MANAGE_SEGMENTS),
            Map.entry(SegmentRequest.CreateSegment.class, Operation.MANAGE_SEGMENTS),
            Map.entry(SegmentRequest.DeleteSegment.class, Operation.MANAGE_SEGMENTS),
            Map.entry(SegmentRequest.UpdateSegmentPolicy.class, Operation.MANAGE_SEGMENTS),
            Map.entry(TableRequest.ReadTable.class, Operation.READ_TABLE),
            Map.entry(TableRequest.ReadTableKeys.class, Operation.READ_TABLE),
            Map.entry(TableRequest.ReadTableEntries.class, Operation.READ_TABLE),
            Map.entry(TableRequest.ReadTableEntriesDelta.class, Operation.READ_TABLE),
            Map.entry(TableRequest.GetTableSegmentInfo.class, Operation.READ_TABLE),
            Map.entry(TableRequest.UpdateTableEntries.class, Operation.WRITE_TABLE),
            Map.entry(TableRequest.RemoveTableKeys.class, Operation.WRITE_TABLE),
            Map.entry(TableRequest.CreateTableSegment.class, Operation.WRITE_TABLE),
            Map.entry(TableRequest.DeleteTableSegment.class, Operation.WRITE_TABLE),
            Map.entry(AdminRequest.FlushToStorage.class, Operation.MANAGE_SEGMENTS),
            Map.entry(AdminRequest.ListStorageChunks.class, Operation.MANAGE_SEGMENTS));

    /** Interval at which writer authorization is rechecked. */
    private static final long RECHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The cache avoids verifying a token repeatedly. It holds about 16 of typical size. */
    private static final int MAX_CACHED_CHARS = 8 << 10;

    private static final int CACHE_ENTRY_OVERHEAD = 128;

    private final WireConnection connection;
    private final Authorizer authorizer;
    private final AccessService access;
    private final QuotaManager quotas;
    private final Map<String, StoreToken> tokenCache = new LinkedHashMap<>(0, 0.75f, true);
    private int cachedChars;

    /** The {@link System#nanoTime} of the last writer check. */
    private long lastWriterCheckNanos = System.nanoTime();

    private boolean isAdmitted;

    WireAccessFilter(WireConnection connection, WireNode node) {
        this.connection = connection;
        this.authorizer = new Authorizer(node.access(), denial -> node.log().warn("{}", denial));
        this.access = node.access();
        this.quotas = node.quotas();
    }

    /** Makes the bearer of a request's token the owner of the connection, if the token allows the request. */
    void identifyIfAllowed(Request request) {
        if (Authorizer.isAllowed(token(request), operationOf(request), request.segment(), connection.nowMillis())) {
            identify(request);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void identify(Request request) {
        String bearer = token(request).bearer();
        boolean isAnonymous = access == AccessService.OPEN || bearer.equals(AccessService.ANONYMOUS.id());
        connection.flow().identify(isAnonymous ? connection.flow().owner() : BudgetOwner.ofAccount(bearer));
    }

    /** Returns whether a request is authorized. If not, sends the error reply. */
    boolean authorize(Request request) {
        Verdict verdict = check(request);
        if (verdict != Verdict.ALLOWED) {
            deny(request, verdict);
        } else if (!connection.flow().isIdentified()) {
            identify(request);
        }
        return verdict == Verdict.ALLOWED && checkConnectionQuota(request) && checkConnectionLimit();
    }

    private boolean checkConnectionLimit() {
        if (!isAdmitted) {
            isAdmitted = connection.admit(connection.flow().owner());
        }
        return isAdmitted;
    }

    /**
     * Charges the connection to the first principal that uses it, and closes it if the connection quota is exceeded.
     */
    @SuppressWarnings("ReferenceEquality")
    private boolean checkConnectionQuota(Request request) {
        if (access == AccessService.OPEN || connection.flow().isQuotaAttached()) {
            return true;
        }
        QuotaManager.Admission admission = quotas.connect(token(request).bearer());
        if (admission.isAllowed()) {
            connection.flow().attachQuota(admission.usage());
        } else {
            String reason = admission.rejection();
            connection.send(new ErrorMessage(request.requestId(), request.segment(), reason, ErrorMessage.UNSPECIFIED));
            connection.fail(reason);
        }
        return admission.isAllowed();
    }

    /**
     * Returns whether a command only reads data.
     *
     * @param type the command type code
     */
    static boolean isRead(int type) {
        Operation operation = OPERATIONS.get(WireDecoder.typeOf(type));
        return operation == Operation.READ_STREAM
                || operation == Operation.LOCATE_SEGMENTS
                || operation == Operation.READ_TABLE;
    }

    private void deny(Request request, Verdict verdict) {

        if (verdict == Verdict.DENIED
                && request instanceof AppendCommand.SetupAppend setup
                && connection.frameBytes() <= FlowControl.REQUEST_OVERHEAD) {
            connection.submit(
                    new SegmentCommand.GetAttribute(setup.segment(), setup.writerId()),
                    new DeniedWriterSetup(connection, setup.requestId(), setup.segment()));
        } else {
            int code = verdict == Verdict.RENEW ? AuthTokenCheckFailed.EXPIRED : AuthTokenCheckFailed.CHECK_FAILED;
            connection.send(new AuthTokenCheckFailed(request.requestId(), code));
        }
    }

    /** Denies an append by a writer that was set up without write access, and closes the connection. */
    void denyAppend(WireWriterSession writer, long requestId) {
        Verdict verdict =
                authorizer.authorize(origin(), writer.token(), "Append", Operation.WRITE_STREAM, writer.segment());
        connection.send(new AuthTokenCheckFailed(
                requestId,
                verdict == Verdict.DENIED ? AuthTokenCheckFailed.CHECK_FAILED : AuthTokenCheckFailed.EXPIRED));
        connection.close("writer is not authorized to append to segment " + writer.segment());
    }

    /** Returns whether the sender of a request may do more to its segment than add whole events. */
    boolean mayUpdate(Request request) {
        return Authorizer.isAllowed(token(request), Operation.WRITE_STREAM, request.segment(), connection.nowMillis());
    }

    /** Mirror IDs can be guessed, so a writer ID does not prove that its sender is a mirror. */
    boolean mayMirror(StoreToken token, String segment) {
        return Authorizer.isAllowed(token, Operation.MIRROR_STREAM, segment, connection.nowMillis());
    }

    boolean mayManageSegments(StoreToken token, String segment) {
        return Authorizer.isAllowed(token, Operation.MANAGE_SEGMENTS, segment, connection.nowMillis());
    }

    private Origin origin() {
        return new Origin(Origin.STORE, String.valueOf(connection.peer().hostAddress()));
    }

    /**
     * Closes the connection if a writer is no longer authorized to append. If still permitted, the client then obtains
     * a new token and sets up its writers again. Should be called several times per second.
     */
    void checkWriters(Collection<WireWriterSession> writers, long now) {
        if (now - lastWriterCheckNanos > RECHECK_INTERVAL_NANOS) {
            lastWriterCheckNanos = now;
            long millis = access.clock().millis();
            writers.stream()
                    .filter(writer -> !writer.isAuthorized(millis))
                    .findFirst()
                    .ifPresent(WireWriterSession::expire);
        }
    }

    StoreToken token(Request request) {
        StoreToken token = tokenCache.get(request.delegationToken());
        if (token == null) {
            token = access.parseStoreToken(request.delegationToken());
            tokenCache.put(request.delegationToken(), token);
            cachedChars += CACHE_ENTRY_OVERHEAD + request.delegationToken().length();
            while (cachedChars > MAX_CACHED_CHARS) {
                String oldest = tokenCache.keySet().iterator().next();
                tokenCache.remove(oldest);
                cachedChars -= CACHE_ENTRY_OVERHEAD + oldest.length();
            }
        }
        return token;
    }

    @SuppressWarnings("ReferenceEquality")
    private Verdict check(Request request) {
        if (access == AccessService.OPEN) {
            return Verdict.ALLOWED;
        }
        Operation operation = operationOf(request);
        StoreToken token = token(request);
        String name = request.getClass().getSimpleName();
        Verdict verdict = authorizer.authorize(origin(), token, name, operation, request.segment());
        // A merge deletes its source, so authorize the source as well.
        return verdict == Verdict.ALLOWED && request instanceof MergeSegments merge
                ? authorizer.authorize(origin(), token, name, operation, merge.source())
                : verdict;
    }

    /** @throws IllegalStateException if no operation is defined for the request type */
    static Operation operationOfType(Class<? extends Request> type) {
        Operation operation = OPERATIONS.get(type);
        if (operation == null) {
            throw new IllegalStateException("no operation is defined for " + type.getSimpleName());
        }
        return operation;
    }

    static Operation operationOf(Request request) {
        // To read watermarks, the Pravega client sets up a writer that never appends.
        if (request instanceof AppendCommand.SetupAppend
                && SegmentName.parse(request.segment())
                        .filter(name -> Names.isMarkStream(name.stream()))
                        .isPresent()) {
            return Operation.READ_STREAM;
        }
        if (request instanceof SegmentRequest.GetSegmentAttribute get
                && isUnguessable(get.attributeId(), get.segment())) {
            return Operation.LOCATE_SEGMENTS;
        }
        if (isPlainAppend(request)) {
            return Operation.APPEND_STREAM;
        }
        // Clients delete the transient segment for a large event if it was not merged.
        boolean isTransientDelete =
                request instanceof SegmentRequest.DeleteSegment && SegmentName.isTransientSegment(request.segment());
        return isTransientDelete ? Operation.WRITE_STREAM : operationOfType(request.getClass());
    }

    /**
     * Returns whether a request only adds its sender's events. Writers, transactions and attributes have no owner, so it must not
     * name one whose ID can be derived or guessed: a high event number under that ID would discard another producer's events.
     */
    private static boolean isPlainAppend(Request request) {
        if (SegmentName.isTransactionSegment(request.segment())) {
            return false;
        }
        if (request instanceof AppendCommand.SetupAppend setup) {
            return isUnguessable(setup.writerId(), setup.segment());
        }
        if (request instanceof MergeSegments merge) {
            // A token also covers the table of the same name, where its bearer may be able to stage events of any size.
            return SegmentName.isTransientSegment(merge.source())
                    && merge.source().startsWith(merge.target())
                    && merge.attributeUpdates().stream()
                            .allMatch(update -> isUnguessable(update.attributeId(), merge.target()));
        }
        return request instanceof SegmentRequest.CreateTransientSegment
                || (request instanceof SegmentRequest.DeleteSegment
                        && SegmentName.isTransientSegment(request.segment()));
    }

    private static boolean isUnguessable(UUID id, String segment) {
        return AttributeLifetime.isRandom(id.getMostSignificantBits(), id.getLeastSignificantBits(), segment)
                || AttributeLifetime.isEphemeral(id.getMostSignificantBits());
    }
}
