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
import java.time.InstantSource;
import java.util.Date;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates JWT access tokens from an OpenID provider against the expected issuer, the audience and the provider's
 * public keys. If the provider is unavailable, cached keys remain valid for several hours.
 */
final class IdentityProvider implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityProvider.class);
    private static final int THREADS = 2;
    private static final long OUTAGE_MILLIS = 4L * 60 * 60 * 1000;

    /** The library default of 500 ms is too short for a distant or busy provider. */
    private static final int FETCH_TIMEOUT_MILLIS = 3_000;

    /** Tolerated clock skew between the provider and servers. */
    private static final int LEEWAY_SECONDS = 5;

    /** The token cache is cleared when it reaches this size. */
    private static final int MAX_CACHED_TOKENS = 10_000;

    /** Excludes symmetric algorithms so that a public key can never be used as an HMAC secret. */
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

    /** A principal authenticated by an access token. */
    private record Bearer(
            String id, JWTClaimsSet claims, Supplier<ClaimRules> rules, long expiresMillis, InstantSource clock)
            implements Principal {
        boolean isValid() {
            return clock.millis() < expiresMillis + LEEWAY_SECONDS * 1_000L;
        }

        @Override
        public Level levelOf(Resource resource) {
            return isValid() ? rules.get().grantsOf(claims.getClaims()).levelOf(resource) : Level.NONE;
        }

        @Override
        public String loginVersion() {
            return rules.get().version();
        }
    }

    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final Supplier<ClaimRules> rules;
    private final InstantSource clock;
    private final FairWorkerPool workers = new FairWorkerPool("access tokens", THREADS);
    private final ConcurrentHashMap<String, Bearer> cache = new ConcurrentHashMap<>();

    /** Whether fetching the provider's keys failed and no cached keys are available. */
    private volatile boolean isUnavailable;

    /** @param keys the URL of the provider's JWK set */
    IdentityProvider(String issuer, String audience, URL keys, Supplier<ClaimRules> rules, InstantSource clock) {
        this(issuer, audience, keys, rules, clock, FETCH_TIMEOUT_MILLIS);
    }

    /** @param fetchTimeoutMillis the connect timeout and the read timeout for fetching keys */
    IdentityProvider(
            String issuer,
            String audience,
            URL keys,
            Supplier<ClaimRules> rules,
            InstantSource clock,
            int fetchTimeoutMillis) {
        this.rules = rules;
        this.clock = clock;
        JWKSource<SecurityContext> source = JWKSourceBuilder.<SecurityContext>create(
                        keys,
                        new DefaultResourceRetriever(
                                fetchTimeoutMillis, fetchTimeoutMillis, JWKSourceBuilder.DEFAULT_HTTP_SIZE_LIMIT))
                .retrying(true)
                .outageTolerant(OUTAGE_MILLIS)
                .build();
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, source));
        DefaultJWTClaimsVerifier<SecurityContext> claims =
                new DefaultJWTClaimsVerifier<>(
                        audience, new JWTClaimsSet.Builder().issuer(issuer).build(), Set.of("sub", "exp")) {
                    @Override
                    protected Date currentTime() {
                        return Date.from(clock.instant());
                    }
                };
        claims.setMaxClockSkew(LEEWAY_SECONDS);
        processor.setJWTClaimsSetVerifier((signed, context) -> {
            checkValidityPeriod(signed, clock.instant());
            claims.verify(signed, context);
        });
    }

    /** See {@link Principal#loginVersion}. */
    String rulesVersion() {
        return rules.get().version();
    }

    CompletionStage<Principal> authenticate(String address, String token) {
        Bearer bearer = cache.get(token);
        if (bearer != null && bearer.isValid()) {
            return CompletableFuture.completedFuture(bearer);
        }
        return workers.run(address, "", token.length(), () -> verify(token));
    }

    private Principal verify(String token) throws LoginFailedException {
        try {
            JWTClaimsSet claims = processor.process(token, null);
            isUnavailable = false;
            Object name = claims.getClaim("preferred_username");
            Bearer bearer = new Bearer(
                    "token:" + (name instanceof String ? name : claims.getSubject()),
                    claims,
                    rules,
                    claims.getExpirationTime().toInstant().toEpochMilli(),
                    clock);
            if (cache.size() >= MAX_CACHED_TOKENS) {
                cache.clear();
            }
            cache.put(token, bearer);
            return bearer;
        } catch (ValidityPeriodException e) {
            throw new LoginFailedException(LoginFailedException.Reason.CREDENTIALS, String.valueOf(e.getMessage()));
        } catch (RateLimitReachedException e) {
            // A key fetch was just attempted. Either it failed, or another token with an unknown key triggered it.
            throw isUnavailable ? unavailable() : AccessControl.authenticationFailed();
        } catch (KeySourceException e) {
            if (!isUnavailable) {
                isUnavailable = true;
                LOG.warn(
                        "Cannot authenticate access tokens because the identity provider is" + " unavailable: {}",
                        e.getMessage());
            }
            throw unavailable();
        } catch (ParseException | BadJOSEException | JOSEException e) {
            throw AccessControl.authenticationFailed();
        }
    }

    /** Signals an expired or not yet valid token. The signature has been verified, so the reason can be disclosed. */
    private static final class ValidityPeriodException extends BadJWTException {
        private static final long serialVersionUID = 1;

        ValidityPeriodException(String message) {
            super(message);
        }
    }

    private static void checkValidityPeriod(JWTClaimsSet claims, Instant now) throws ValidityPeriodException {
        Date expires = claims.getExpirationTime();
        Date notBefore = claims.getNotBeforeTime();
        if (expires != null && expires.toInstant().plusSeconds(LEEWAY_SECONDS).isBefore(now)) {
            throw new ValidityPeriodException(
                    "access token has expired (exp); obtain a new token, or check for clock skew"
                            + " between the server and the identity provider");
        }
        if (notBefore != null
                && notBefore.toInstant().minusSeconds(LEEWAY_SECONDS).isAfter(now)) {
            throw new ValidityPeriodException(
                    "access token is not yet valid (nbf); check for clock skew between the server and"
                            + " the identity provider");
        }
    }

    private static LoginFailedException unavailable() {
        return new LoginFailedException(
                LoginFailedException.Reason.BUSY, "identity provider is unavailable; retry later");
    }

    @Override
    public void close() {
        workers.close();
    }
}
