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
import java.util.Optional;

/**
 * An HS512 JWT (RFC 7519) with a verified signature. The caller must still check its audience and expiry.
 *
 * @param key the key that signed the token
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or modified
record SignedToken(JWTClaimsSet claims, byte[] key) {
    private static final JWSHeader HEADER = new JWSHeader(JWSAlgorithm.HS512);

    static String sign(JWTClaimsSet claims, byte[] key) {
        SignedJWT token = new SignedJWT(HEADER, claims);
        try {
            token.sign(new MACSigner(key));
        } catch (JOSEException e) {
            throw new IllegalStateException("failed to sign token", e);
        }
        return token.serialize();
    }

    /**
     * Returns empty if the token uses another algorithm, or none of the keys signed it.
     *
     * @throws ParseException if the token is malformed; the message may quote it
     */
    static Optional<SignedToken> verify(String text, SigningKeys keys) throws ParseException, JOSEException {
        SignedJWT token = SignedJWT.parse(text);
        if (JWSAlgorithm.HS512.equals(token.getHeader().getAlgorithm())) {
            for (byte[] key : keys.keys()) {
                if (token.verify(new MACVerifier(key))) {
                    return Optional.of(new SignedToken(token.getJWTClaimsSet(), key));
                }
            }
        }
        return Optional.empty();
    }
}
