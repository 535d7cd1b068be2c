/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Authenticates clients, and issues and verifies delegation tokens for the listeners. */
public interface AccessService {
    /** The principal of an unauthenticated client. Has no permissions. */
    Principal ANONYMOUS = new Principal() {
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
    Principal UNRESTRICTED = new Principal() {
        @Override
        public String id() {
            return "anybody";
        }

        @Override
        public Level levelOf(Resource resource) {
            return Level.READ_UPDATE;
        }
    };

    /** Disables authentication and authorization. */
    AccessService OPEN = new AccessService() {
        @Override
        public CompletionStage<Principal> authenticate(@Nullable String authorization) {
            return CompletableFuture.completedFuture(UNRESTRICTED);
        }

        // Returns an empty token, which signals to clients that no token is required.
        @Override
        public String issueStoreToken(Principal principal, Map<Resource, Level> levels) {
            return "";
        }

        @Override
        public StoreToken parseStoreToken(String storeToken) {
            return StoreToken.ALLOW_ALL;
        }
    };

    /**
     * Authenticates a client that has no address. Listeners use {@link #authenticate(String, String, String)}.
     *
     * @param authorization the scheme and credentials, as in the HTTP Authorization header, or null if the client sent
     *     none
     * @return the principal, or a failure with {@link LoginFailedException}; may complete on any thread
     */
    CompletionStage<Principal> authenticate(@Nullable String authorization);

    /**
     * Returns the username in a client certificate, or null if the certificate is not signed by a trusted CA.
     *
     * @param chain the certificate chain, leaf first; the client must have proved possession of the private key
     */
    default @Nullable String userOf(List<X509Certificate> chain) {
        return null;
    }

    /**
     * Authenticates a client that may have presented a certificate. Explicit credentials take precedence.
     *
     * @param certificateUser the username in the client certificate, or null if there is none
     * @param address the client's address; addresses take turns in slow checks
     */
    default CompletionStage<Principal> authenticate(
            @Nullable String authorization, @Nullable String certificateUser, String address) {
        return authenticate(authorization);
    }

    /**
     * Issues a delegation token for segment stores.
     *
     * @param principal the principal to issue the token to
     * @param levels the level to grant on each stream; the principal must hold these levels
     */
    String issueStoreToken(Principal principal, Map<Resource, Level> levels);

    /** Parses and verifies a delegation token. A token from another cluster grants no access. */
    StoreToken parseStoreToken(String storeToken);

    /**
     * Issues a ticket whose grants apply only while the issuer has those permissions. Without security, it is a placeholder.
     *
     * @param subject identifies the holder among those of this issuer; see {@link TicketHolder#producerName}
     * @param quota the limits of the subject, each at least 1; the stream limit is ignored
     * @param lastRevocation the value stored under {@link TicketSubject#revocationKey}, or 0; a greater one ends the ticket
     * @param grants at least one
     * @param expiresMillis the expiry time in epoch milliseconds; capped at that of the issuer's credentials
     */
    default Ticket issueTicket(
            Principal issuer,
            String subject,
            Quota quota,
            long lastRevocation,
            List<TicketGrant> grants,
            long expiresMillis) {
        return new Ticket(Ticket.PREFIX + "unsecured", expiresMillis);
    }

    /** Like {@link #authenticate(String)}, but for a {@link Ticket}, which that method does not accept. */
    default CompletionStage<Principal> authenticateTicket(String ticket) {
        return authenticate(null);
    }

    /** Starts a browser session for a user who has logged in with a password, at the given time in epoch milliseconds. */
    default SessionToken startSession(Principal user, long nowMillis) {
        throw new UnsupportedOperationException("sessions require user accounts");
    }

    /**
     * Verifies a session token from any node, and renews it if it is more than a minute old.
     *
     * @return empty if the token is invalid or expired, its key or account was removed, or the password has changed
     */
    default Optional<SessionToken> resumeSession(String token, long nowMillis) {
        return Optional.empty();
    }

    /**
     * Returns the current per-listener quota of a principal.
     *
     * @param principal the ID from {@link Principal#id}
     */
    default Quota quotaOf(String principal) {
        return Quota.UNLIMITED;
    }

    /** Returns the level required on a reader group and its scope to read as a member of the group. */
    default Level requiredReaderLevel() {
        return Level.READ;
    }

    /** Returns the grants of each user, in accounts file syntax. */
    default SortedMap<String, List<String>> accounts() {
        return new TreeMap<>();
    }

    /** Returns the limits of each entry in the quotas, as in {@code in=20MB/s connections=50}. */
    default SortedMap<String, String> quotas() {
        return new TreeMap<>();
    }

    /** Returns the path of the file that {@link #changeAccounts} modifies, or an empty string if there is none. */
    default String accountsFile() {
        return "";
    }

    /**
     * Modifies the accounts, quotas or signing keys on a worker thread. The change takes effect within two seconds.
     *
     * @return a stage that fails with {@link IllegalArgumentException} if the change is invalid, or with
     *     {@link java.io.IOException} if the {@link SecurityStore} cannot be updated
     */
    default CompletionStage<Void> changeAccounts(AccountEditor.Change change) {
        return CompletableFuture.failedFuture(new IllegalArgumentException(
                "accounts are not available because security is disabled; start the server with" + " --security on"));
    }

    /** Returns a number that changes after the accounts, signing keys or claim rules have changed. Thread-safe. */
    default long version() {
        return 0;
    }

    /** Returns the clock by which credentials expire. */
    default InstantSource clock() {
        return InstantSource.system();
    }

    /** Returns the audit trail in which listeners record access decisions. */
    default AuditTrail audit() {
        return AuditTrail.NONE;
    }
}
