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
final class PasswordVerifier implements AutoCloseable {
    private static final String HMAC = "HmacSHA256";
    private static final int KEY_BYTES = 32;

    /** The pool has one thread for this many CPUs. */
    private static final int CPUS_PER_THREAD = 4;

    /**
     * Used for unknown users. Matches no password, but takes as long to check as a real hash (except the initial admin
     * password's).
     */
    private static final PasswordHash DUMMY_HASH =
            new PasswordHash(PasswordHash.ITERATIONS, "00".repeat(KEY_BYTES), "00".repeat(2 * KEY_BYTES));

    /** The cache of rejected passwords is cleared when it reaches this size. */
    private static final int MAX_CACHED_REJECTIONS = 1000;

    private record Attempt(PasswordHash hash, String fingerprint) {}

    private final Supplier<AccountRegistry> accounts;
    private final SecretKeySpec key;
    private final FairWorkerPool workers =
            new FairWorkerPool("passwords", Math.max(1, Runtime.getRuntime().availableProcessors() / CPUS_PER_THREAD));

    /** The most recently accepted password of each account. */
    private final Map<String, Attempt> accepted = new ConcurrentHashMap<>();

    /** Cached because a client with a wrong password keeps retrying. */
    private final Set<Attempt> rejected = ConcurrentHashMap.newKeySet();

    /** Checks in progress. Shared because a client makes many concurrent calls at startup. */
    private final Map<Attempt, CompletableFuture<Boolean>> inProgress = new ConcurrentHashMap<>();

    PasswordVerifier(Supplier<AccountRegistry> accounts) {
        this.accounts = accounts;
        byte[] random = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(random);
        this.key = new SecretKeySpec(random, HMAC);
    }

    /** Checks a user's password. The result is false if the password is wrong or the user does not exist. */
    CompletionStage<Boolean> check(String address, String user, String password) {
        String fingerprint = fingerprint(user, password);
        Account account = accounts.get().find(user);
        Attempt attempt = new Attempt(account == null ? DUMMY_HASH : account.password(), fingerprint);
        if (attempt.equals(accepted.get(user))) {
            return CompletableFuture.completedFuture(true);
        }
        if (rejected.contains(attempt)) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        CompletableFuture<Boolean> existing = inProgress.putIfAbsent(attempt, result);
        if (existing != null) {
            return workers.join(address, user.length(), existing);
        }
        workers.run(address, user, user.length() + password.length(), () -> verifyAndCache(user, password, attempt))
                .whenComplete((matches, failure) -> {
                    inProgress.remove(attempt);
                    if (failure == null) {
                        result.complete(matches);
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
        return result;
    }

    private boolean verifyAndCache(String user, String password, Attempt attempt) {
        boolean matches = attempt.hash().matches(password);
        if (matches) {
            accepted.put(user, attempt);
        } else {
            if (rejected.size() >= MAX_CACHED_REJECTIONS) {
                rejected.clear();
            }
            rejected.add(attempt);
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
