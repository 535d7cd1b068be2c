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
 * Checks passwords. To derive a hash takes some tenths of a second on purpose, so a few threads do that, whoever asks, and the
 * outcome is remembered: a client sends its password with each call. What is remembered is no password, but its HMAC with a key
 * that this process has made up.
 */
final class Passwords implements AutoCloseable {
    private static final String HMAC = "HmacSHA256";
    private static final int KEY_BYTES = 32;

    /** The threads have at most this part of the processors. */
    private static final int SHARE = 4;

    /** Takes as long as that of a user who exists, but for the administrator's first password, and matches nothing. */
    private static final PasswordHash NOBODY =
            new PasswordHash(PasswordHash.ITERATIONS, "00".repeat(KEY_BYTES), "00".repeat(2 * KEY_BYTES));

    /** Wrong passwords that are remembered; then all are forgotten. */
    private static final int MOST_WRONG = 1000;

    private record Outcome(PasswordHash hash, String fingerprint) {}

    private final Supplier<Accounts> accounts;
    private final SecretKeySpec key;
    private final Workers workers =
            new Workers("passwords", Math.max(1, Runtime.getRuntime().availableProcessors() / SHARE));

    /** The last right password of each account. */
    private final Map<String, Outcome> right = new ConcurrentHashMap<>();

    /** A client that has a wrong one does not stop to ask. */
    private final Set<Outcome> wrong = ConcurrentHashMap.newKeySet();

    /** What is being checked: a client that starts makes many calls at a time. */
    private final Map<Outcome, CompletableFuture<Boolean>> checking = new ConcurrentHashMap<>();

    Passwords(Supplier<Accounts> accounts) {
        this.accounts = accounts;
        byte[] random = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(random);
        this.key = new SecretKeySpec(random, HMAC);
    }

    /** Whether this is the user's password; false as well if there is no such user. */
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
            // No user has it in his name.
            mac.update((byte) ':');
            return HexFormat.of().formatHex(mac.doFinal(password.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no " + HMAC, e);
        }
    }

    @Override
    public void close() {
        workers.close();
    }
}
