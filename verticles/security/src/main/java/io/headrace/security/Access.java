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

/** What the faces of a server ask: who somebody is, and what a token allows. */
public interface Access {
    /** Who has not said who he is. */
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

    /** Whoever it is, where everybody may do everything. */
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

    /** Everybody may do everything, and nobody is asked who he is. */
    Access OPEN = new Access() {
        @Override
        public CompletionStage<Principal> logIn(@Nullable String authorization) {
            return CompletableFuture.completedFuture(ANYBODY);
        }

        /** Clients take the empty one for a sign that there is nothing to ask for. */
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
     * Finds out who somebody is.
     *
     * @param authorization type and text of his credentials, as in the HTTP header of that name; null if he has none
     * @return fails with a {@link RefusedException}; may complete on any thread
     */
    CompletionStage<Principal> logIn(@Nullable String authorization);

    /**
     * The user whom the certificate of a client names. Null if none of the known authorities has signed it, so that it says nothing.
     *
     * @param shown the certificate, then those that lead to its authority; the client has proved that it is his
     */
    default @Nullable String userOf(List<X509Certificate> shown) {
        return null;
    }

    /**
     * As the other, over a connection that may say by itself who he is. Credentials count more.
     *
     * @param certified user whom the client's certificate names; null if there is none
     */
    default CompletionStage<Principal> logIn(@Nullable String authorization, @Nullable String certified) {
        return logIn(authorization);
    }

    /**
     * Issues a token for segment stores.
     *
     * @param by who gets it
     * @param levels what it allows, by streams; the levels are his
     */
    String storeToken(Principal by, Map<Resource, Level> levels);

    /**
     * Reads a token for segment stores. One that is not of this cluster allows nothing.
     */
    StoreToken read(String storeToken);

    /**
     * How much somebody may use of each port now.
     *
     * @param principal as {@link Principal#id} has it
     */
    default Quota quotaOf(String principal) {
        return Quota.UNLIMITED;
    }

    /** The level that somebody needs on a reader group and on its scope, in order to read with the group. */
    default Level readersNeed() {
        return Level.READ;
    }

    /** What each user with an account has been granted, as it stands in the file of accounts. */
    default SortedMap<String, List<String>> accounts() {
        return new TreeMap<>();
    }

    /** The file of accounts, which {@link #changeAccounts} changes; empty if there is none. */
    default String accountsFile() {
        return "";
    }

    /**
     * Changes the file of accounts, on another thread. The change counts within two seconds.
     *
     * @return fails with an {@link IllegalArgumentException} if this cannot be done, and with an {@link java.io.IOException} if the
     *     file cannot be changed
     */
    default CompletionStage<Void> changeAccounts(AccountFile.Change change) {
        return CompletableFuture.failedFuture(
                new IllegalArgumentException("this server has no accounts: it was started without --security on"));
    }

    /** Where faces note what they have admitted and refused. */
    default AuditTrail audit() {
        return AuditTrail.NONE;
    }
}
