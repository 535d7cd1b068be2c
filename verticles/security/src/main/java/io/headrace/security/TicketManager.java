/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jwt.JWTClaimsSet;
import io.headrace.codecs.record.KeySelection;
import java.text.ParseException;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Issues and verifies {@link Ticket}s: HS512 JWTs with the grants, the issuer and its login version. Thread-safe. */
final class TicketManager {
    /** Distinguishes tickets from the other tokens that the same keys sign. */
    private static final String AUDIENCE = "grants";

    /** Version 0.4.0 issues this audience for tickets that read one whole stream. */
    private static final String STREAM_AUDIENCE = "ticket";

    /** An array of {@code [kind, scope, name, ID, keys, access]}. */
    private static final String GRANTS_CLAIM = "grants";

    /** An optional array of {@code [in, out, connections]}, where 0 is unlimited. Version 0.4.0 ignores it. */
    private static final String QUOTA_CLAIM = "quota";

    private static final String SUBJECT_CLAIM = "for";

    /** The last revocation of the subject before the ticket was issued. Absent if there was none. */
    private static final String REVOCATION_CLAIM = "after";

    private static final String LOGIN_VERSION_CLAIM = "login";

    /** The standard claim has a resolution of one second, which is too coarse for short lifetimes. */
    private static final String END_CLAIM = "end";

    private final Supplier<SigningKeys> keys;
    private final StoreTokenManager.BearerResolver issuers;
    private final InstantSource clock;

    TicketManager(Supplier<SigningKeys> keys, StoreTokenManager.BearerResolver issuers, InstantSource clock) {
        this.keys = keys;
        this.issuers = issuers;
        this.clock = clock;
    }

    /** @param isAllowed decides whether the issuer may perform an action */
    Ticket issue(
            Principal issuer,
            String subject,
            Quota quota,
            long lastRevocation,
            List<TicketGrant> grants,
            long expiresMillis,
            Predicate<Action> isAllowed) {
        String loginVersion = issuer.loginVersion();
        // Check again: the rules may have changed since authorization, and the ticket carries the new version.
        boolean isStillAllowed =
                grants.stream().flatMap(grant -> grant.actions().stream()).allMatch(isAllowed);
        long end = isStillAllowed ? Math.min(expiresMillis, issuer.expiresMillis()) : 0;
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .subject(issuer.id())
                .audience(AUDIENCE)
                .claim(LOGIN_VERSION_CLAIM, loginVersion.isEmpty() ? null : loginVersion)
                .claim(SUBJECT_CLAIM, subject)
                .claim(QUOTA_CLAIM, quota.equals(Quota.UNLIMITED) ? null : encode(quota))
                .claim(REVOCATION_CLAIM, lastRevocation == 0 ? null : lastRevocation)
                .claim(GRANTS_CLAIM, grants.stream().map(TicketManager::encode).toList())
                .claim(END_CLAIM, end);
        return new Ticket(
                Ticket.PREFIX + SignedToken.sign(claims.build(), keys.get().newest()), end);
    }

    private static List<String> encode(TicketGrant grant) {
        TicketTarget target = grant.target();
        return List.of(
                target.isTable() ? "table" : "stream",
                target.scope(),
                target.name(),
                target.id(),
                grant.keys().encode(),
                (grant.mayRead() ? "r" : "") + (grant.mayWrite() ? "w" : ""));
    }

    private static List<Long> encode(Quota quota) {
        return Stream.of(quota.in(), quota.out(), quota.connections())
                .map(limit -> limit == Long.MAX_VALUE ? 0L : limit)
                .toList();
    }

    private static Quota quotaOf(JWTClaimsSet claims) {
        if (!(claims.getClaim(QUOTA_CLAIM) instanceof List<?> encoded)) {
            return Quota.UNLIMITED;
        }
        long[] limits = encoded.stream()
                .mapToLong(limit -> ((Number) limit).longValue())
                .map(limit -> limit == 0 ? Long.MAX_VALUE : limit)
                .toArray();
        return new Quota(limits[0], limits[1], limits[2], Long.MAX_VALUE);
    }

    private static TicketGrant decode(List<?> encoded) {
        List<String> fields = encoded.stream().map(String.class::cast).toList();
        return new TicketGrant(
                new TicketTarget(fields.get(0).equals("table"), fields.get(1), fields.get(2), fields.get(3)),
                KeySelection.decode(fields.get(4)),
                fields.get(5).contains("r"),
                fields.get(5).contains("w"));
    }

    private static List<TicketGrant> grantsOf(JWTClaimsSet claims) throws LoginFailedException {
        if (claims.getClaim(GRANTS_CLAIM) instanceof List<?> grants) {
            return grants.stream().map(grant -> decode((List<?>) grant)).toList();
        }
        throw invalid();
    }

    Principal verify(String ticket) throws LoginFailedException {
        if (!ticket.startsWith(Ticket.PREFIX) || ticket.length() > Ticket.MAX_LENGTH) {
            throw invalid();
        }
        try {
            SignedToken token = SignedToken.verify(ticket.substring(Ticket.PREFIX.length()), keys.get())
                    .orElseThrow(TicketManager::invalid);
            return holderOf(token.claims(), token.key());
        } catch (ParseException | JOSEException e) {
            // The cause is omitted, because it may quote the ticket.
            throw invalid();
        }
    }

    private Principal holderOf(JWTClaimsSet claims, byte[] key) throws ParseException, LoginFailedException {
        if (!claims.getAudience().contains(AUDIENCE) && !claims.getAudience().contains(STREAM_AUDIENCE)) {
            throw invalid();
        }
        Principal holder = new TicketHolder(
                issuers.find(claims.getSubject(), claims.getStringClaim(LOGIN_VERSION_CLAIM)),
                Objects.requireNonNullElse(claims.getStringClaim(SUBJECT_CLAIM), ""),
                quotaOf(claims),
                Objects.requireNonNullElse(claims.getLongClaim(REVOCATION_CLAIM), 0L),
                grantsOf(claims),
                claims.getLongClaim(END_CLAIM),
                () -> keys.get().keys().stream().anyMatch(current -> Arrays.equals(current, key)),
                clock);
        if (holder.isExpired(clock)) {
            throw new LoginFailedException(
                    LoginFailedException.Reason.CREDENTIALS, "ticket has expired; obtain a new ticket", holder.id());
        }
        return holder;
    }

    private static LoginFailedException invalid() {
        return new LoginFailedException(
                LoginFailedException.Reason.CREDENTIALS,
                "ticket is malformed or was not issued by this cluster; obtain a new ticket");
    }
}
