/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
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
 * Issues and reads the tokens that clients take from a controller to segment stores (delegation tokens), as Pravega 0.13 does:
 * a JWT with HS512, in which the name of a claim is a resource and its value a level. Two more claims say who got the token and by
 * which login, so that a store can see what he may do now.
 */
final class StoreTokens {
    private static final String SUBJECT = "segmentstoreresource";
    private static final String AUDIENCE = "segmentstore";
    private static final String BY = "by";
    private static final String LOGIN = "login";
    private static final String NODE = "node";
    private static final String CONTROLLER = "controller";
    private static final long NODE_LIFE_MILLIS = 60_000;
    private static final JWSHeader HEADER = new JWSHeader(JWSAlgorithm.HS512);

    /** By which the clocks of servers may differ. */
    private static final long LEEWAY_MILLIS = 5_000;

    private final Supplier<SigningKeys> keys;
    private final Duration life;
    private final Level readersNeed;
    private final Bearers bearers;

    /** Finds whoever has got a token. */
    interface Bearers {
        /** Finds him by his {@link Principal#id}, and his {@link Principal#loginVersion} at that time, or null. */
        Principal find(String id, @Nullable String loginVersion);
    }

    /**
     * @param life of a token; more than 5 s, or clients ask for a new one with each request
     * @param readersNeed see {@link Access#readersNeed}
     */
    StoreTokens(Supplier<SigningKeys> keys, Duration life, Level readersNeed, Bearers bearers) {
        this.keys = keys;
        this.life = life;
        this.readersNeed = readersNeed;
        this.bearers = bearers;
    }

    /**
     * Issues a token, which expires with the credentials of whom it is for at the latest.
     *
     * @param by who gets it
     * @param levels what it allows, by streams; the levels are his
     */
    String issue(Principal by, Map<Resource, Level> levels, long nowMillis) {
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .subject(SUBJECT)
                .audience(AUDIENCE)
                .issueTime(date(nowMillis))
                .expirationTime(date(Math.min(nowMillis + life.toMillis(), by.expiresMillis())))
                .claim(BY, plain(by.id()));
        String loginVersion = by.loginVersion();
        if (!loginVersion.isEmpty()) {
            claims.claim(LOGIN, loginVersion);
        }
        levels.forEach((resource, level) -> {
            // The rules may have changed since the level was looked up, and the token names the new ones.
            if (present(by, segments(resource.name()), level).get().allows(level)) {
                claims.claim(resource.name(), level.name());
            }
        });
        return sign(claims.build());
    }

    /**
     * Reads a token; it may have expired.
     *
     * @throws InvalidTokenException if it is none, or was not signed by one of the keys
     */
    StoreToken read(String text) throws InvalidTokenException {
        if (text.isEmpty()) {
            throw new InvalidTokenException(
                    "there is no token: the client has no credentials, or got none accepted", false);
        }
        JWTClaimsSet claims = claims(text);
        if (!SUBJECT.equals(claims.getSubject()) || !claims.getAudience().contains(AUDIENCE)) {
            throw new InvalidTokenException("the token is not for segment stores", false);
        }
        try {
            return of(claims);
        } catch (ParseException e) {
            throw new InvalidTokenException("the token is damaged", false);
        }
    }

    /**
     * Issues a token with which a process of the cluster logs in to its controllers.
     *
     * @param nowMillis since 1970
     */
    String issueForNode(long nowMillis) {
        return sign(new JWTClaimsSet.Builder()
                .subject(NODE)
                .audience(CONTROLLER)
                .expirationTime(date(nowMillis + NODE_LIFE_MILLIS))
                .build());
    }

    /**
     * When a token with which a process of the cluster logs in expires, since 1970.
     *
     * @throws InvalidTokenException if it is not one
     */
    long expiryOfNode(String text) throws InvalidTokenException {
        JWTClaimsSet claims = claims(text);
        Date expires = claims.getExpirationTime();
        if (!NODE.equals(claims.getSubject()) || !claims.getAudience().contains(CONTROLLER) || expires == null) {
            throw new InvalidTokenException("the token is not for controllers", false);
        }
        return expires.toInstant().toEpochMilli() + LEEWAY_MILLIS;
    }

    private String sign(JWTClaimsSet claims) {
        SignedJWT token = new SignedJWT(HEADER, claims);
        try {
            token.sign(new MACSigner(keys.get().newest()));
        } catch (JOSEException e) {
            throw new IllegalStateException("a token could not be signed", e);
        }
        return token.serialize();
    }

    private JWTClaimsSet claims(String text) throws InvalidTokenException {
        try {
            SignedJWT token = SignedJWT.parse(text);
            if (!JWSAlgorithm.HS512.equals(token.getHeader().getAlgorithm()) || !isSigned(token)) {
                throw new InvalidTokenException("the token is not signed with a key of this server", true);
            }
            return token.getJWTClaimsSet();
        } catch (ParseException | JOSEException e) {
            throw new InvalidTokenException("the token is damaged", false);
        }
    }

    private boolean isSigned(SignedJWT token) throws JOSEException {
        for (byte[] key : keys.get().keys()) {
            if (token.verify(new MACVerifier(key))) {
                return true;
            }
        }
        return false;
    }

    private StoreToken of(JWTClaimsSet claims) throws ParseException {
        String by = claims.getStringClaim(BY);
        Principal bearer = by == null ? null : bearers.find(unplain(by), claims.getStringClaim(LOGIN));
        List<StoreToken.Entry> entries = new ArrayList<>();
        claims.getClaims().forEach((name, value) -> {
            Level level = level(value);
            if (level != null) {
                String segments = segments(name);
                entries.add(new StoreToken.Entry(segments, level, present(bearer, segments, level)));
            }
        });
        Date expires = claims.getExpirationTime();
        return new StoreToken(
                entries,
                expires == null ? Long.MAX_VALUE : expires.toInstant().toEpochMilli() + LEEWAY_MILLIS,
                bearer == null ? Access.NOBODY.id() : bearer.id());
    }

    /** Tokens that others have signed with the same key do not say whose they are, and keep what they have. */
    private Supplier<Level> present(@Nullable Principal bearer, String segments, Level level) {
        int slash = segments.indexOf('/');
        if (bearer == null || slash < 0) {
            return () -> level;
        }
        String scope = segments.substring(0, slash);
        String stream = segments.substring(slash + 1);
        return () -> bearer.levelOfSegments(scope, stream, readersNeed);
    }

    private static @Nullable Level level(Object claim) {
        for (Level level : Level.values()) {
            if (level.name().equals(claim)) {
                return level;
            }
        }
        return null;
    }

    /** As stores of Pravega 0.13 make the beginning of segments' names of that of a resource. */
    private static String segments(String resource) {
        return resource.replace("prn::", "").replace("/scope:", "").replace("stream:", "");
    }

    /**
     * Clients decode a token with another alphabet of Base64 than it was encoded with. Both agree if it is ASCII without a few
     * characters.
     */
    private static String plain(String text) {
        StringBuilder plain = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c >= '~' || c == '>' || c == '?' || c == '%') {
                plain.append('%').append(String.format("%04x", (int) c));
            } else {
                plain.append(c);
            }
        }
        return plain.toString();
    }

    private static String unplain(String plain) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < plain.length(); i++) {
            if (plain.charAt(i) == '%') {
                text.append((char) Integer.parseInt(plain.substring(i + 1, i + 5), 16));
                i += 4;
            } else {
                text.append(plain.charAt(i));
            }
        }
        return text.toString();
    }

    private static Date date(long millis) {
        return Date.from(Instant.ofEpochMilli(millis));
    }
}
