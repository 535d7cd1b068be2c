/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * What access control works with.
 *
 * @param accounts users with their passwords and permissions, in Pravega's format; need not exist if there is a provider. The
 *     file {@code quotas} beside it, if there is one, limits how much they use: see {@link Quotas}
 * @param users authorities, in PEM, that sign certificates of users; need not exist
 * @param signingKeys which all nodes of a cluster share; made if there are none
 * @param tokenLife how long a client may use a token at segment stores before it needs another one; more than 5 s
 * @param readersNeed see {@link Access#readersNeed}
 * @param provider that issues access tokens
 */
public record AccessOptions(
        Path accounts,
        Path users,
        Path signingKeys,
        Duration tokenLife,
        Level readersNeed,
        Optional<Provider> provider) {

    /**
     * An OpenID provider.
     *
     * @param issuer as its tokens name it
     * @param audience as its tokens name this cluster
     * @param keys where its public keys are, as a JWK set
     * @param rules file that says which claims grant what: see {@link ClaimRules}
     */
    public record Provider(String issuer, String audience, URL keys, Path rules) {}
}
