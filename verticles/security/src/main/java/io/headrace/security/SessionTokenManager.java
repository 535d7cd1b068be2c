/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jwt.JWTClaimsSet;
import java.text.ParseException;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/** Issues, verifies and renews browser session tokens: HS512 JWTs with the principal and its login version. */
final class SessionTokenManager {
    /** Distinguishes session tokens from the delegation and node tokens that the same keys sign. */
    private static final String AUDIENCE = "console";

    private static final String LOGIN_VERSION_CLAIM = "login";
    private static final String END_CLAIM = "end";
    private static final long IDLE_TIMEOUT_MILLIS = TimeUnit.HOURS.toMillis(12);
    private static final long MAX_LIFETIME_MILLIS = TimeUnit.DAYS.toMillis(7);
    private static final long RENEWAL_INTERVAL_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private final Supplier<SigningKeys> keys;
    private final Function<String, Optional<Principal>> users;

    /** @param users returns the user with a principal ID, or empty if the account does not exist */
    SessionTokenManager(Supplier<SigningKeys> keys, Function<String, Optional<Principal>> users) {
        this.keys = keys;
        this.users = users;
    }

    SessionToken issue(Principal user, long nowMillis) {
        return sign(
                UUID.randomUUID(),
                user,
                nowMillis + MAX_LIFETIME_MILLIS,
                keys.get().newest(),
                nowMillis);
    }

    /** See {@link AccessService#resumeSession}. */
    Optional<SessionToken> resume(String text, long nowMillis) {
        try {
            Optional<SignedToken> token = SignedToken.verify(text, keys.get());
            return token.isEmpty()
                    ? Optional.empty()
                    : resumeVerified(text, token.get().claims(), token.get().key(), nowMillis);
        } catch (ParseException | JOSEException e) {
            return Optional.empty();
        }
    }

    private Optional<SessionToken> resumeVerified(String text, JWTClaimsSet claims, byte[] key, long nowMillis)
            throws ParseException {
        if (!claims.getAudience().contains(AUDIENCE)) {
            return Optional.empty();
        }
        long expiresMillis = claims.getExpirationTime().toInstant().toEpochMilli();
        long endMillis = claims.getLongClaim(END_CLAIM);
        if (nowMillis >= Math.min(expiresMillis, endMillis)) {
            return Optional.empty();
        }
        UUID id = UUID.fromString(claims.getJWTID());
        String loginVersion = claims.getStringClaim(LOGIN_VERSION_CLAIM);
        boolean isRenewalDue = nowMillis + IDLE_TIMEOUT_MILLIS - expiresMillis >= RENEWAL_INTERVAL_MILLIS;
        // Renew with the original key, so that a session forged with a leaked key ends when that key is removed.
        return users.apply(claims.getSubject())
                .filter(user -> user.loginVersion().equals(loginVersion))
                .map(user -> isRenewalDue
                        ? sign(id, user, endMillis, key, nowMillis)
                        : new SessionToken(id, user, endMillis, text));
    }

    private static SessionToken sign(UUID id, Principal user, long endMillis, byte[] key, long nowMillis) {
        JWTClaimsSet claims = new JWTClaimsSet.Builder()
                .jwtID(id.toString())
                .subject(user.id())
                .audience(AUDIENCE)
                .expirationTime(Date.from(Instant.ofEpochMilli(nowMillis + IDLE_TIMEOUT_MILLIS)))
                .claim(LOGIN_VERSION_CLAIM, user.loginVersion())
                .claim(END_CLAIM, endMillis)
                .build();
        return new SessionToken(id, user, endMillis, SignedToken.sign(claims, key));
    }
}
