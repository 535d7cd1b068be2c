/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Access control configuration.
 *
 * @param store holds the accounts, signing keys and quotas; a missing signing key file is created
 * @param userCas the PEM file with the CAs that sign user certificates; need not exist
 * @param tokenTtl the TTL of delegation tokens; must exceed 5 s
 * @param requiredReaderLevel see {@link AccessService#requiredReaderLevel}
 * @param provider the identity provider that issues access tokens, if any
 */
public record AccessOptions(
        SecurityStore store, Path userCas, Duration tokenTtl, Level requiredReaderLevel, Optional<Provider> provider) {

    /** Creates options with files, of which the one with the quotas is beside the accounts file. */
    public AccessOptions(
            Path accounts,
            Path userCas,
            Path signingKeys,
            Duration tokenTtl,
            Level requiredReaderLevel,
            Optional<Provider> provider) {
        this(
                new FileSecurityStore(
                        accounts,
                        signingKeys,
                        FileSecurityStore.beside(accounts).quotas()),
                userCas,
                tokenTtl,
                requiredReaderLevel,
                provider);
    }

    /**
     * OpenID provider configuration.
     *
     * @param issuer the expected issuer claim
     * @param audience the audience claim that identifies this cluster
     * @param keys the URL of the provider's JWK set
     * @param rules the file that maps claims to permissions (see {@link ClaimRules})
     */
    public record Provider(String issuer, String audience, URL keys, Path rules) {}
}
