/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jwt.JWTClaimsSet;
import java.text.ParseException;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Issues and verifies {@link ReadTicket}s: HS512 JWTs with the stream, the issuer and its login version. Thread-safe. */
final class ReadTicketManager {
    /** Distinguishes tickets from the other tokens that the same keys sign. */
    private static final String AUDIENCE = "ticket";

    private static final String LOGIN_VERSION_CLAIM = "login";
    private static final String RESOURCE_CLAIM = "resource";

    /** The standard claim has a resolution of one second, which is too coarse for short lifetimes. */
    private static final String END_CLAIM = "end";

    /** The holder of a ticket. Acts in the issuer's name, so that the issuer's quota applies. */
    record TicketHolder(
            Principal issuer, Resource stream, long expiresMillis, BooleanSupplier isKeyCurrent, InstantSource clock)
            implements Principal {
        @Override
        public String id() {
            return issuer.id();
        }

        @Override
        public Level levelOf(Resource resource) {
            boolean isReadable = resource.equals(stream)
                    && !isExpired(clock)
                    && isKeyCurrent.getAsBoolean()
                    && issuer.levelOf(resource).allows(Level.READ);
            return isReadable ? Level.READ : Level.NONE;
        }
    }

    private final Supplier<SigningKeys> keys;
    private final StoreTokenManager.BearerResolver issuers;
    private final InstantSource clock;

    ReadTicketManager(Supplier<SigningKeys> keys, StoreTokenManager.BearerResolver issuers, InstantSource clock) {
        this.keys = keys;
        this.issuers = issuers;
        this.clock = clock;
    }

    /** See {@link AccessService#issueTicket}. */
    ReadTicket issue(Principal issuer, Resource stream, long expiresMillis) {
        String loginVersion = issuer.loginVersion();
        // Recheck the level: the rules may have changed since authorization, and the ticket carries the new version.
        long end = issuer.levelOf(stream).allows(Level.READ) ? Math.min(expiresMillis, issuer.expiresMillis()) : 0;
        JWTClaimsSet claims = new JWTClaimsSet.Builder()
                .subject(issuer.id())
                .audience(AUDIENCE)
                .claim(LOGIN_VERSION_CLAIM, loginVersion.isEmpty() ? null : loginVersion)
                .claim(RESOURCE_CLAIM, stream.name())
                .claim(END_CLAIM, end)
                .build();
        return new ReadTicket(
                ReadTicket.PREFIX + SignedToken.sign(claims, keys.get().newest()), end);
    }

    Principal verify(String ticket) throws LoginFailedException {
        if (!ticket.startsWith(ReadTicket.PREFIX)) {
            throw invalid();
        }
        try {
            SignedToken token = SignedToken.verify(ticket.substring(ReadTicket.PREFIX.length()), keys.get())
                    .orElseThrow(ReadTicketManager::invalid);
            return holderOf(token.claims(), token.key());
        } catch (ParseException | JOSEException e) {
            // The cause is omitted, because it may quote the ticket.
            throw invalid();
        }
    }

    private Principal holderOf(JWTClaimsSet claims, byte[] key) throws ParseException, LoginFailedException {
        if (!claims.getAudience().contains(AUDIENCE)) {
            throw invalid();
        }
        Principal holder = new TicketHolder(
                issuers.find(claims.getSubject(), claims.getStringClaim(LOGIN_VERSION_CLAIM)),
                new Resource(claims.getStringClaim(RESOURCE_CLAIM)),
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
