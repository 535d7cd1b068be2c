/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Verifies passwords. Hashing deliberately takes a few hundred milliseconds, so it runs on a small shared thread pool.
 * Results are cached because clients send their password with every call. The cache stores an HMAC of each password
 * under a random per-process key, never the password itself.
 */
final class Passwords implements AutoCloseable {
    private static final String HMAC = "HmacSHA256";
    private static final int KEY_BYTES = 32;

    /** The pool has one thread for this many CPUs. */
    private static final int SHARE = 4;

    /**
     * Used for unknown users. Matches no password, but takes as long to check as a real hash (except the initial admin
     * password's).
     */
    private static final PasswordHash NOBODY =
            new PasswordHash(PasswordHash.ITERATIONS, "00".repeat(KEY_BYTES), "00".repeat(2 * KEY_BYTES));

    /** The cache of rejected passwords is cleared when it reaches this size. */
    private static final int MOST_WRONG = 1000;

    private record Outcome(PasswordHash hash, String fingerprint) {}

    private final Supplier<Accounts> accounts;
    private final SecretKeySpec key;
    private final Workers workers =
            new Workers("passwords", Math.max(1, Runtime.getRuntime().availableProcessors() / SHARE));

    /** The most recently accepted password of each account. */
    private final Map<String, Outcome> right = new ConcurrentHashMap<>();

    /** Cached because a client with a wrong password keeps retrying. */
    private final Set<Outcome> wrong = ConcurrentHashMap.newKeySet();

    /** Checks in progress. Shared because a client makes many concurrent calls at startup. */
    private final Map<Outcome, CompletableFuture<Boolean>> checking = new ConcurrentHashMap<>();

    Passwords(Supplier<Accounts> accounts) {
        this.accounts = accounts;
        byte[] random = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(random);
        this.key = new SecretKeySpec(random, HMAC);
    }

    /** Checks a user's password. The result is false if the password is wrong or the user does not exist. */
    CompletionStage<Boolean> check(String user, String password) {
        String fingerprint = fingerprint(user, password);
        Account account = accounts.get().of(user);
        Outcome outcome = new Outcome(account == null ? NOBODY : account.password(), fingerprint);
        if (outcome.equals(right.get(user))) {
            return CompletableFuture.completedFuture(true);
        }
        if (wrong.contains(outcome)) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> mine = new CompletableFuture<>();
        CompletableFuture<Boolean> other = checking.putIfAbsent(outcome, mine);
        if (other != null) {
            return other;
        }
        workers.run(user, () -> derive(user, password, outcome)).whenComplete((matches, failure) -> {
            checking.remove(outcome);
            if (failure == null) {
                mine.complete(matches);
            } else {
                mine.completeExceptionally(failure);
            }
        });
        return mine;
    }

    private boolean derive(String user, String password, Outcome outcome) {
        boolean matches = outcome.hash().matches(password);
        if (matches) {
            right.put(user, outcome);
        } else {
            if (wrong.size() >= MOST_WRONG) {
                wrong.clear();
            }
            wrong.add(outcome);
        }
        return matches;
    }

    private String fingerprint(String user, String password) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(key);
            mac.update(user.getBytes(StandardCharsets.UTF_8));
            // Unambiguous separator: usernames cannot contain ':'.
            mac.update((byte) ':');
            return HexFormat.of().formatHex(mac.doFinal(password.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM does not support " + HMAC, e);
        }
    }

    @Override
    public void close() {
        workers.close();
    }
}
