/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.jwk.source.RateLimitReachedException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import java.net.URL;
import java.text.ParseException;
import java.time.Instant;
import java.util.Date;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the access tokens of an OpenID provider: JWTs with an issuer, an audience and a signature by one of the provider's public
 * keys. While the provider is away, the keys that were read last count for some hours.
 */
final class IdentityProvider implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityProvider.class);
    private static final int THREADS = 2;
    private static final long OUTAGE_MILLIS = 4L * 60 * 60 * 1000;

    /** The library's half of a second is too little for a provider that is far away or busy. */
    private static final int FETCH_MILLIS = 3_000;

    /** By which the clocks of the provider and of servers may differ. */
    private static final int LEEWAY_SECONDS = 5;

    /** Tokens that are remembered; then all are forgotten. */
    private static final int MOST_KNOWN = 10_000;

    /** Signatures with a secret are not among them: a public key must never be taken for one. */
    private static final Set<JWSAlgorithm> ALGORITHMS = Set.of(
            JWSAlgorithm.RS256,
            JWSAlgorithm.RS384,
            JWSAlgorithm.RS512,
            JWSAlgorithm.PS256,
            JWSAlgorithm.PS384,
            JWSAlgorithm.PS512,
            JWSAlgorithm.ES256,
            JWSAlgorithm.ES384,
            JWSAlgorithm.ES512);

    /** Somebody with a token. */
    private record Bearer(String id, JWTClaimsSet claims, Supplier<ClaimRules> rules, long expiresMillis)
            implements Principal {
        boolean counts() {
            return System.currentTimeMillis() < expiresMillis + LEEWAY_SECONDS * 1_000L;
        }

        @Override
        public Level levelOf(Resource resource) {
            return counts() ? rules.get().grantsOf(claims.getClaims()).levelOf(resource) : Level.NONE;
        }

        @Override
        public String loginVersion() {
            return rules.get().version();
        }
    }

    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final Supplier<ClaimRules> rules;
    private final Workers workers = new Workers("access tokens", THREADS);
    private final ConcurrentHashMap<String, Bearer> known = new ConcurrentHashMap<>();

    /** Whether the provider's keys were asked for in vain, and no others are known. */
    private volatile boolean isSilent;

    /** @param keys where the provider has its public keys, as a JWK set */
    IdentityProvider(String issuer, String audience, URL keys, Supplier<ClaimRules> rules) {
        this(issuer, audience, keys, rules, FETCH_MILLIS);
    }

    /** @param fetchMillis how long the provider may take to accept a connection, and again to answer */
    IdentityProvider(String issuer, String audience, URL keys, Supplier<ClaimRules> rules, int fetchMillis) {
        this.rules = rules;
        JWKSource<SecurityContext> source = JWKSourceBuilder.<SecurityContext>create(
                        keys,
                        new DefaultResourceRetriever(
                                fetchMillis, fetchMillis, JWKSourceBuilder.DEFAULT_HTTP_SIZE_LIMIT))
                .retrying(true)
                .outageTolerant(OUTAGE_MILLIS)
                .build();
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, source));
        DefaultJWTClaimsVerifier<SecurityContext> claims = new DefaultJWTClaimsVerifier<>(
                audience, new JWTClaimsSet.Builder().issuer(issuer).build(), Set.of("sub", "exp"));
        claims.setMaxClockSkew(LEEWAY_SECONDS);
        processor.setJWTClaimsSetVerifier((signed, context) -> {
            checkTimes(signed);
            claims.verify(signed, context);
        });
    }

    /** See {@link Principal#loginVersion}. */
    String rulesVersion() {
        return rules.get().version();
    }

    CompletionStage<Principal> logIn(String token) {
        Bearer bearer = known.get(token);
        if (bearer != null && bearer.counts()) {
            return CompletableFuture.completedFuture(bearer);
        }
        return workers.run(() -> read(token));
    }

    private Principal read(String token) throws RefusedException {
        try {
            JWTClaimsSet claims = processor.process(token, null);
            isSilent = false;
            Object name = claims.getClaim("preferred_username");
            Bearer bearer = new Bearer(
                    "token:" + (name instanceof String ? name : claims.getSubject()),
                    claims,
                    rules,
                    claims.getExpirationTime().toInstant().toEpochMilli());
            if (known.size() >= MOST_KNOWN) {
                known.clear();
            }
            known.put(token, bearer);
            return bearer;
        } catch (UntimelyException e) {
            throw new RefusedException(RefusedException.Reason.CREDENTIALS, String.valueOf(e.getMessage()));
        } catch (RateLimitReachedException e) {
            // The provider has just been asked for its keys: because of other tokens with unknown ones, or in vain.
            throw isSilent ? silent() : AccessControl.refused();
        } catch (KeySourceException e) {
            if (!isSilent) {
                isSilent = true;
                LOG.warn(
                        "nobody can log in with an access token, because the identity provider does not answer: {}",
                        e.getMessage());
            }
            throw silent();
        } catch (ParseException | BadJOSEException | JOSEException e) {
            throw AccessControl.refused();
        }
    }

    /** The provider has signed the token, so whoever has it may know why it does not count. */
    private static final class UntimelyException extends BadJWTException {
        private static final long serialVersionUID = 1;

        UntimelyException(String message) {
            super(message);
        }
    }

    private static void checkTimes(JWTClaimsSet claims) throws UntimelyException {
        Instant now = Instant.now();
        Date expires = claims.getExpirationTime();
        Date begins = claims.getNotBeforeTime();
        if (expires != null && expires.toInstant().plusSeconds(LEEWAY_SECONDS).isBefore(now)) {
            throw new UntimelyException(
                    "the access token has expired: get a new one; if it is new, compare the clocks of server and identity provider");
        }
        if (begins != null && begins.toInstant().minusSeconds(LEEWAY_SECONDS).isAfter(now)) {
            throw new UntimelyException(
                    "the access token does not count yet: compare the clocks of server and identity provider");
        }
    }

    private static RefusedException silent() {
        return new RefusedException(RefusedException.Reason.BUSY, "the identity provider does not answer: try again");
    }

    @Override
    public void close() {
        workers.close();
    }
}
