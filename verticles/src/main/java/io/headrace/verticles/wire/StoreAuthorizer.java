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
import io.headrace.security.AccessService;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Level;
import io.headrace.security.Permission;
import io.headrace.security.Resource;
import io.headrace.security.StoreToken;
import io.headrace.security.StoreToken.Verdict;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.quota.QuotaManager;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the requests and writers on one connection against their tokens. Confined to the connection's event loop.
 */
final class StoreAuthorizer {
    /** The access level that a request requires. */
    enum RequiredAccess {
        READ,
        UPDATE,
        /** Requires the internal cluster token, which clients never request. */
        CLUSTER
    }

    /** The required access by request type. Unlisted types are denied. */
    static final Map<Class<? extends Request>, RequiredAccess> REQUIRED_ACCESS = Map.ofEntries(
            Map.entry(AppendCommand.SetupAppend.class, RequiredAccess.UPDATE),
            Map.entry(SegmentRequest.ReadSegment.class, RequiredAccess.READ),
            Map.entry(SegmentRequest.GetStreamSegmentInfo.class, RequiredAccess.READ),
            Map.entry(SegmentRequest.GetSegmentAttribute.class, RequiredAccess.READ),
            Map.entry(SegmentRequest.UpdateSegmentAttribute.class, RequiredAccess.UPDATE),
            Map.entry(SegmentRequest.SealSegment.class, RequiredAccess.UPDATE),
            Map.entry(SegmentRequest.TruncateSegment.class, RequiredAccess.UPDATE),
            Map.entry(SegmentRequest.CreateTransientSegment.class, RequiredAccess.UPDATE),
            Map.entry(MergeSegments.class, RequiredAccess.UPDATE),
            Map.entry(SegmentRequest.MergeSegmentsBatch.class, RequiredAccess.CLUSTER),
            Map.entry(SegmentRequest.CreateSegment.class, RequiredAccess.CLUSTER),
            Map.entry(SegmentRequest.DeleteSegment.class, RequiredAccess.CLUSTER),
            Map.entry(SegmentRequest.UpdateSegmentPolicy.class, RequiredAccess.CLUSTER),
            Map.entry(TableRequest.ReadTable.class, RequiredAccess.READ),
            Map.entry(TableRequest.ReadTableKeys.class, RequiredAccess.READ),
            Map.entry(TableRequest.ReadTableEntries.class, RequiredAccess.READ),
            Map.entry(TableRequest.ReadTableEntriesDelta.class, RequiredAccess.READ),
            Map.entry(TableRequest.GetTableSegmentInfo.class, RequiredAccess.READ),
            Map.entry(TableRequest.UpdateTableEntries.class, RequiredAccess.UPDATE),
            Map.entry(TableRequest.RemoveTableKeys.class, RequiredAccess.UPDATE),
            Map.entry(TableRequest.CreateTableSegment.class, RequiredAccess.UPDATE),
            Map.entry(TableRequest.DeleteTableSegment.class, RequiredAccess.UPDATE),
            Map.entry(AdminRequest.FlushToStorage.class, RequiredAccess.CLUSTER),
            Map.entry(AdminRequest.ListStorageChunks.class, RequiredAccess.CLUSTER));

    /** Interval at which writer authorization is rechecked. */
    private static final long RECHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Maximum number of cached tokens. The cache avoids verifying a token repeatedly. */
    private static final int MAX_CACHED_TOKENS = 16;

    private final WireConnection connection;
    private final LogLimiter log;
    private final AccessService access;
    private final QuotaManager quotas;
    private final Map<String, StoreToken> tokenCache = new LinkedHashMap<>(0, 0.75f, true);

    /** The {@link System#nanoTime} of the last writer check. */
    private long lastWriterCheckNanos = System.nanoTime();

    StoreAuthorizer(WireConnection connection, WireNode node) {
        this.connection = connection;
        this.log = node.log();
        this.access = node.access();
        this.quotas = node.quotas();
    }

    /** Returns whether a request is authorized. If not, sends the error reply. */
    boolean authorize(Request request) {
        Verdict verdict = check(request);
        if (verdict != Verdict.ALLOWED) {
            deny(request, verdict);
        }
        return verdict == Verdict.ALLOWED && checkConnectionQuota(request);
    }

    /**
     * Charges the connection to the first principal that uses it, and closes it if the connection quota is exceeded.
     */
    private boolean checkConnectionQuota(Request request) {
        if (access == AccessService.OPEN || connection.flow().isQuotaAttached()) {
            return true;
        }
        QuotaManager.Admission admission = quotas.connect(token(request).bearer());
        connection.flow().attachQuota(admission.usage());
        if (!admission.isAllowed()) {
            String reason = admission.usage().connectionLimitMessage();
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
        return REQUIRED_ACCESS.get(WireDecoder.typeOf(type)) == RequiredAccess.READ;
    }

    private void deny(Request request, Verdict verdict) {
        log.warn(
                "Denied request from {}: {} on segment {}: {}",
                connection.peer(),
                request.getClass().getSimpleName(),
                request.segment(),
                auditDenial(request, verdict));
        if (verdict == Verdict.DENIED && request instanceof AppendCommand.SetupAppend setup) {
            connection.submit(
                    new SegmentCommand.GetAttribute(setup.segment(), setup.writerId()),
                    new DeniedWriterSetup(connection, setup.requestId(), setup.segment()));
        } else {
            int code = verdict == Verdict.RENEW ? AuthTokenCheckFailed.EXPIRED : AuthTokenCheckFailed.CHECK_FAILED;
            connection.send(new AuthTokenCheckFailed(request.requestId(), code));
        }
    }

    /** Records a denial in the audit trail, unless the token only needs renewal. Returns the denial reason. */
    private String auditDenial(Request request, Verdict verdict) {
        StoreToken token = token(request);
        Origin origin =
                new Origin(Origin.STORE, String.valueOf(connection.peer().hostAddress()));
        if (!token.problem().isEmpty()) {
            access.audit().add(AuditEvent.loginFailed(origin, token.bearer(), token.problem()));
            return token.problem();
        }
        if (verdict == Verdict.RENEW) {
            return "token for " + token.bearer() + " is no longer valid";
        }
        RequiredAccess required = requiredAccess(request);
        boolean isUserRequest = required == RequiredAccess.READ || required == RequiredAccess.UPDATE;
        Resource resource = SegmentName.parse(request.segment())
                .filter(name -> isUserRequest)
                .map(name -> Resource.ofSegments(name.scope(), name.stream()))
                .orElse(Resource.ROOT);
        Permission permission =
                required == RequiredAccess.READ ? Permission.read(resource) : Permission.update(resource);
        Level granted = isUserRequest ? token.levelOf(request.segment(), System.currentTimeMillis()) : Level.NONE;
        access.audit()
                .add(AuditEvent.denied(
                        origin, token.bearer(), request.getClass().getSimpleName(), permission, granted));
        return "requires " + permission + ", but the token for " + token.bearer() + " grants " + granted;
    }

    /**
     * Closes the connection if a writer is no longer authorized to append. If still permitted, the client then obtains
     * a new token and sets up its writers again. Should be called several times per second.
     */
    void checkWriters(Collection<WireWriterSession> writers, long now) {
        if (now - lastWriterCheckNanos > RECHECK_INTERVAL_NANOS) {
            lastWriterCheckNanos = now;
            long millis = System.currentTimeMillis();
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
            if (tokenCache.size() > MAX_CACHED_TOKENS) {
                tokenCache.remove(tokenCache.keySet().iterator().next());
            }
        }
        return token;
    }

    private Verdict check(Request request) {
        if (access == AccessService.OPEN) {
            return Verdict.ALLOWED;
        }
        RequiredAccess required = requiredAccess(request);
        StoreToken token = token(request);
        long now = System.currentTimeMillis();
        if (required == null) {
            return Verdict.DENIED;
        } else if (required == RequiredAccess.CLUSTER) {
            return token.checkCluster(now);
        }
        Level level = required == RequiredAccess.READ ? Level.READ : Level.READ_UPDATE;
        Verdict verdict = token.check(request.segment(), level, now);
        // A merge deletes its source, so authorize the source as well.
        return verdict == Verdict.ALLOWED && request instanceof MergeSegments merge
                ? token.check(merge.source(), level, now)
                : verdict;
    }

    private static @Nullable RequiredAccess requiredAccess(Request request) {
        // Clients delete the transient segment for a large event if it was not merged.
        boolean isTransientDelete =
                request instanceof SegmentRequest.DeleteSegment && SegmentName.isTransientSegment(request.segment());
        return isTransientDelete ? RequiredAccess.UPDATE : REQUIRED_ACCESS.get(request.getClass());
    }
}
