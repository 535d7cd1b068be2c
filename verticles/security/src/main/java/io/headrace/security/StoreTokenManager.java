/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jwt.JWTClaimsSet;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies the delegation tokens that clients obtain from a controller and present to segment stores. As in
 * Pravega 0.13, a token is an HS512 JWT whose claims map resources to levels. Two additional claims identify the
 * principal and login version, so that a segment store can check the bearer's current permissions.
 */
final class StoreTokenManager {
    private static final String SUBJECT = "segmentstoreresource";
    private static final String AUDIENCE = "segmentstore";
    private static final String BEARER_CLAIM = "by";
    private static final String LOGIN_VERSION_CLAIM = "login";

    private static final String NODE = "node";
    private static final String CONTROLLER = "controller";
    private static final long NODE_TOKEN_TTL_MILLIS = 60_000;

    /** Tolerated clock skew between servers. */
    private static final long LEEWAY_MILLIS = 5_000;

    private final Supplier<SigningKeys> keys;
    private final Duration ttl;
    private final Level requiredReaderLevel;
    private final BearerResolver bearerResolver;

    /** Resolves the bearer of a token. */
    interface BearerResolver {
        /**
         * Returns the principal for an {@link Principal#id} and the {@link Principal#loginVersion} at issue time, which
         * may be null.
         */
        Principal find(String id, @Nullable String loginVersion);
    }

    /**
     * @param ttl the token TTL; must exceed 5 s, or clients fetch a new token for every request
     * @param requiredReaderLevel see {@link AccessService#requiredReaderLevel}
     */
    StoreTokenManager(
            Supplier<SigningKeys> keys, Duration ttl, Level requiredReaderLevel, BearerResolver bearerResolver) {
        this.keys = keys;
        this.ttl = ttl;
        this.requiredReaderLevel = requiredReaderLevel;
        this.bearerResolver = bearerResolver;
    }

    /**
     * Issues a token that expires no later than the principal's credentials.
     *
     * @param principal the principal to issue the token to
     * @param levels the level to grant on each stream; the principal must hold these levels
     */
    String issue(Principal principal, Map<Resource, Level> levels, long nowMillis) {
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .subject(SUBJECT)
                .audience(AUDIENCE)
                .issueTime(date(nowMillis))
                .expirationTime(date(Math.min(nowMillis + ttl.toMillis(), principal.expiresMillis())))
                .claim(BEARER_CLAIM, escape(principal.id()));
        String loginVersion = principal.loginVersion();
        if (!loginVersion.isEmpty()) {
            claims.claim(LOGIN_VERSION_CLAIM, loginVersion);
        }
        levels.forEach((resource, level) -> {
            // Recheck the level: the rules may have changed since the lookup, and the token carries the new version.
            if (currentLevel(principal, segmentPrefix(resource.name()), level)
                    .get()
                    .allows(level)) {
                claims.claim(resource.name(), level.name());
            }
        });
        return sign(claims.build());
    }

    /**
     * Parses a token and verifies its signature, but not its expiry.
     *
     * @throws InvalidTokenException if the token is malformed or not signed with a current key
     */
    StoreToken parse(String text) throws InvalidTokenException {
        if (text.isEmpty()) {
            throw new InvalidTokenException(
                    "token is missing: the client has no credentials, or they were rejected", false);
        }
        JWTClaimsSet claims = verifiedClaims(text);
        if (!SUBJECT.equals(claims.getSubject()) || !claims.getAudience().contains(AUDIENCE)) {
            throw new InvalidTokenException("token is not intended for segment stores", false);
        }
        try {
            return fromClaims(claims);
        } catch (ParseException e) {
            throw new InvalidTokenException("token is malformed", false);
        }
    }

    /**
     * Issues a token that authenticates a cluster process to the controllers.
     *
     * @param nowMillis the current time in epoch milliseconds
     */
    String issueForNode(long nowMillis) {
        return sign(new JWTClaimsSet.Builder()
                .subject(NODE)
                .audience(CONTROLLER)
                .expirationTime(date(nowMillis + NODE_TOKEN_TTL_MILLIS))
                .build());
    }

    /**
     * Returns the expiry time of a node token, in epoch milliseconds.
     *
     * @throws InvalidTokenException if the text is not a valid node token
     */
    long nodeTokenExpiry(String text) throws InvalidTokenException {
        JWTClaimsSet claims = verifiedClaims(text);
        Date expires = claims.getExpirationTime();
        if (!NODE.equals(claims.getSubject()) || !claims.getAudience().contains(CONTROLLER) || expires == null) {
            throw new InvalidTokenException("token is not intended for controllers", false);
        }
        return expires.toInstant().toEpochMilli() + LEEWAY_MILLIS;
    }

    private String sign(JWTClaimsSet claims) {
        return SignedToken.sign(claims, keys.get().newest());
    }

    private JWTClaimsSet verifiedClaims(String text) throws InvalidTokenException {
        try {
            return SignedToken.verify(text, keys.get())
                    .orElseThrow(
                            () -> new InvalidTokenException("token is not signed with any of this server's keys", true))
                    .claims();
        } catch (ParseException | JOSEException e) {
            throw new InvalidTokenException("token is malformed", false);
        }
    }

    private StoreToken fromClaims(JWTClaimsSet claims) throws ParseException {
        String bearerId = claims.getStringClaim(BEARER_CLAIM);
        Principal bearer = bearerId == null
                ? null
                : bearerResolver.find(unescape(bearerId), claims.getStringClaim(LOGIN_VERSION_CLAIM));
        List<StoreToken.Entry> entries = new ArrayList<>();
        claims.getClaims().forEach((name, value) -> {
            Level level = parseLevel(value);
            if (level != null) {
                String segments = segmentPrefix(name);
                entries.add(new StoreToken.Entry(segments, level, currentLevel(bearer, segments, level)));
            }
        });
        Date expires = claims.getExpirationTime();
        return new StoreToken(
                entries,
                expires == null ? Long.MAX_VALUE : expires.toInstant().toEpochMilli() + LEEWAY_MILLIS,
                bearer == null ? AccessService.ANONYMOUS.id() : bearer.id(),
                () -> bearer != null && Permission.update(Resource.ROOT).isGrantedTo(bearer));
    }

    /** Tokens from other issuers that share the signing key have no bearer claim, so they keep their original level. */
    private Supplier<Level> currentLevel(@Nullable Principal bearer, String segments, Level level) {
        int slash = segments.indexOf('/');
        if (bearer == null || slash < 0) {
            return () -> level;
        }
        String scope = segments.substring(0, slash);
        String stream = segments.substring(slash + 1);
        return () -> Authorizer.segmentLevel(bearer, scope, stream, requiredReaderLevel);
    }

    private static @Nullable Level parseLevel(Object claim) {
        for (Level level : Level.values()) {
            if (level.name().equals(claim)) {
                return level;
            }
        }
        return null;
    }

    /** Converts a resource name to a segment name prefix, as the Pravega 0.13 segment store does. */
    private static String segmentPrefix(String resource) {
        return resource.replace("prn::", "").replace("/scope:", "").replace("stream:", "");
    }

    /**
     * Escapes a claim value. Clients decode tokens with a different Base64 alphabet than the encoder uses; the
     * alphabets agree only for ASCII text without certain characters.
     */
    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c >= '~' || c == '>' || c == '?' || c == '%') {
                escaped.append('%').append(String.format("%04x", (int) c));
            } else {
                escaped.append(c);
            }
        }
        return escaped.toString();
    }

    private static String unescape(String escaped) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < escaped.length(); i++) {
            if (escaped.charAt(i) == '%') {
                text.append((char) Integer.parseInt(escaped.substring(i + 1, i + 5), 16));
                i += 4;
            } else {
                text.append(escaped.charAt(i));
            }
        }
        return text.toString();
    }

    private static Date date(long millis) {
        return Date.from(Instant.ofEpochMilli(millis));
    }
}
