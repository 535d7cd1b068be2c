/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Authenticates clients, and issues and verifies delegation tokens for the listeners. */
public interface Access {
    /** The principal of an unauthenticated client. Has no permissions. */
    Principal NOBODY = new Principal() {
        @Override
        public String id() {
            return "nobody";
        }

        @Override
        public Level levelOf(Resource resource) {
            return Level.NONE;
        }
    };

    /** The principal of every client when security is disabled. Has all permissions. */
    Principal ANYBODY = new Principal() {
        @Override
        public String id() {
            return "anybody";
        }

        @Override
        public Level levelOf(Resource resource) {
            return Level.READ_UPDATE;
        }

        @Override
        public Level levelOfSegments(String scope, String stream, Level readersNeed) {
            return Level.READ_UPDATE;
        }
    };

    /** Disables authentication and authorization. */
    Access OPEN = new Access() {
        @Override
        public CompletionStage<Principal> logIn(@Nullable String authorization) {
            return CompletableFuture.completedFuture(ANYBODY);
        }

        /** Returns an empty token, which signals to clients that no token is required. */
        @Override
        public String storeToken(Principal by, Map<Resource, Level> levels) {
            return "";
        }

        @Override
        public StoreToken read(String storeToken) {
            return StoreToken.ANY;
        }
    };

    /**
     * Authenticates a client.
     *
     * @param authorization the scheme and credentials, as in the HTTP Authorization header, or null if the client sent
     *     none
     * @return the principal, or a failure with {@link RefusedException}; may complete on any thread
     */
    CompletionStage<Principal> logIn(@Nullable String authorization);

    /**
     * Returns the username in a client certificate, or null if the certificate is not signed by a trusted CA.
     *
     * @param shown the certificate chain, leaf first; the client must have proved possession of the private key
     */
    default @Nullable String userOf(List<X509Certificate> shown) {
        return null;
    }

    /**
     * Authenticates a client that may have presented a certificate. Explicit credentials take precedence.
     *
     * @param certified the username in the client certificate, or null if there is none
     */
    default CompletionStage<Principal> logIn(@Nullable String authorization, @Nullable String certified) {
        return logIn(authorization);
    }

    /**
     * Issues a delegation token for segment stores.
     *
     * @param by the principal to issue the token to
     * @param levels the level to grant on each stream; the principal must hold these levels
     */
    String storeToken(Principal by, Map<Resource, Level> levels);

    /** Parses and verifies a delegation token. A token from another cluster grants no access. */
    StoreToken read(String storeToken);

    /**
     * Returns the current per-listener quota of a principal.
     *
     * @param principal the ID from {@link Principal#id}
     */
    default Quota quotaOf(String principal) {
        return Quota.UNLIMITED;
    }

    /** Returns the level required on a reader group and its scope to read as a member of the group. */
    default Level readersNeed() {
        return Level.READ;
    }

    /** Returns the grants of each user, in accounts file syntax. */
    default SortedMap<String, List<String>> accounts() {
        return new TreeMap<>();
    }

    /** Returns the path of the file that {@link #changeAccounts} modifies, or an empty string if there is none. */
    default String accountsFile() {
        return "";
    }

    /**
     * Modifies the accounts file on a worker thread. The change takes effect within two seconds.
     *
     * @return a stage that fails with {@link IllegalArgumentException} if the change is invalid, or with
     *     {@link java.io.IOException} if the file cannot be updated
     */
    default CompletionStage<Void> changeAccounts(AccountFile.Change change) {
        return CompletableFuture.failedFuture(new IllegalArgumentException(
                "accounts are not available because security is disabled; start the server with" + " --security on"));
    }

    /** Returns the audit trail in which listeners record access decisions. */
    default AuditTrail audit() {
        return AuditTrail.NONE;
    }
}
