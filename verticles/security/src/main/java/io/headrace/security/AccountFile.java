/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Changes the accounts in a file, and leaves its comments and all other lines as they are. Servers see the change within two
 * seconds.
 */
public final class AccountFile {
    private static final int RANDOM_BYTES = 18;

    /** As many as Pravega has. */
    private static final int RANDOM_ITERATIONS = 5_000;

    private final Path path;
    private final int iterations;

    /**
     * Knows the path only.
     *
     * @param path of a file that need not exist
     */
    public AccountFile(Path path) {
        this(path, PasswordHash.ITERATIONS);
    }

    /**
     * As the other, with hashes that cost more or less.
     *
     * @param iterations of the function that makes them; 1 is for tests
     */
    public AccountFile(Path path, int iterations) {
        this.path = path;
        this.iterations = iterations;
    }

    /**
     * A user in the file.
     *
     * @param grants what he may do
     */
    public record User(String name, Grants grants) {}

    /** Something that is done to the accounts. */
    @FunctionalInterface
    public interface Change {
        /**
         * Does it.
         *
         * @throws IllegalArgumentException if it cannot be done; the message says why
         */
        void in(AccountFile accounts) throws IOException;
    }

    /** One that nobody guesses. */
    public static String randomPassword() {
        byte[] random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        return Base64.getUrlEncoder().encodeToString(random);
    }

    /** All users in the order of the file. */
    public List<User> users() throws IOException {
        return Accounts.parse(lines()).all().stream()
                .map(account -> new User(account.name(), account.grants()))
                .toList();
    }

    /** What is wrong with the file, a sentence for each line. */
    public List<String> mistakes() throws IOException {
        return Accounts.parse(lines()).mistakes();
    }

    /**
     * Adds a user who may do nothing yet.
     *
     * @throws IllegalArgumentException if he exists, or if the name or the password cannot be used
     */
    public void add(String user, String password) throws IOException {
        add(user, password, iterations);
    }

    /**
     * As {@link #add(String, String)}, with a {@link #randomPassword}. Nobody guesses that, so its hash need not be slow: neither a
     * first start nor a first login waits for it. But the time of a refusal tells that there is such a user: only for names that
     * are known anyway.
     */
    public void addRandom(String user, String randomPassword) throws IOException {
        add(user, randomPassword, RANDOM_ITERATIONS);
    }

    private void add(String user, String password, int iterations) throws IOException {
        if (user.isBlank()
                || user.startsWith("#")
                || !user.equals(user.strip())
                || !isPrintable(user)
                || user.contains(":")) {
            throw new IllegalArgumentException("a user's name has no colon, no # in front and no spaces around it: \""
                    + user + "\" cannot be one");
        }
        if (find(user).isPresent()) {
            throw new IllegalArgumentException("there is a user " + user + " already");
        }
        List<String> lines = lines();
        lines.add(new Account(user, hash(password, iterations), Grants.NONE).line());
        write(lines);
    }

    /**
     * Changes a user's password; he keeps his permissions.
     *
     * @throws IllegalArgumentException if there is no such user, or the password cannot be used
     */
    public void changePassword(String user, String password) throws IOException {
        PasswordHash hash = hash(password, iterations);
        change(user, account -> new Account(user, hash, account.grants()));
    }

    /**
     * Gives a user a permission; one for the same pattern is replaced. It is put in front of wider ones, so that it counts.
     *
     * @param pattern see {@link Grant}
     * @throws IllegalArgumentException if there is no such user, or the pattern cannot be one
     */
    public void grant(String user, String pattern, Level level) throws IOException {
        List<String> mistakes = new ArrayList<>();
        Grant grant = new Grant(pattern, level);
        if (!Grants.parse(grant.toString(), mistakes).grants().equals(List.of(grant)) || !isPrintable(pattern)) {
            throw new IllegalArgumentException(
                    "a resource is named like prn::/scope:plant/stream:raw, and \"" + pattern + "\" is not");
        }
        change(user, account -> new Account(user, account.password(), with(account.grants(), grant)));
    }

    /**
     * Takes a permission back.
     *
     * @throws IllegalArgumentException if there is no such user, or he has no permission with this pattern
     */
    public void revoke(String user, String pattern) throws IOException {
        change(user, account -> {
            List<Grant> left = without(account.grants(), pattern);
            if (left.size() == account.grants().grants().size()) {
                throw new IllegalArgumentException(
                        user + " has no permission for " + pattern + ", but these: " + account.grants());
            }
            return new Account(user, account.password(), new Grants(left));
        });
    }

    /**
     * Removes a user.
     *
     * @throws IllegalArgumentException if there is no such user
     */
    public void remove(String user) throws IOException {
        var unused = find(user).orElseThrow(() -> unknown(user));
        List<String> lines = lines();
        lines.removeIf(line -> isOf(line, user));
        write(lines);
    }

    private void change(String user, UnaryOperator<Account> change) throws IOException {
        Account account = find(user).orElseThrow(() -> unknown(user));
        String changed = change.apply(account).line();
        List<String> lines = lines();
        lines.replaceAll(line -> isOf(line, user) ? changed : line);
        write(lines);
    }

    /** Those for fewer resources, by the length of their patterns, stand first: the first that fits counts. */
    private static Grants with(Grants grants, Grant grant) {
        List<Grant> all = new ArrayList<>(without(grants, grant.pattern()));
        int place = 0;
        while (place < all.size()
                && all.get(place).pattern().length() > grant.pattern().length()) {
            place++;
        }
        all.add(place, grant);
        return new Grants(all);
    }

    private static List<Grant> without(Grants grants, String pattern) {
        return grants.grants().stream()
                .filter(grant -> !grant.pattern().equals(pattern))
                .toList();
    }

    private static IllegalArgumentException unknown(String user) {
        return new IllegalArgumentException("there is no user " + user);
    }

    private static PasswordHash hash(String password, int iterations) {
        if (password.isEmpty()) {
            throw new IllegalArgumentException("the password is empty");
        }
        return PasswordHash.of(password, iterations);
    }

    private static boolean isPrintable(String text) {
        return text.chars().noneMatch(Character::isISOControl);
    }

    private static boolean isOf(String line, String user) {
        return line.startsWith(user + ":");
    }

    private Optional<Account> find(String user) throws IOException {
        return Optional.ofNullable(Accounts.parse(lines()).of(user));
    }

    private List<String> lines() throws IOException {
        return Files.exists(path)
                ? new ArrayList<>(Files.readAllLines(path, StandardCharsets.UTF_8))
                : new ArrayList<>();
    }

    /** Replaces the file as a whole, so that nobody ever reads half of it, and lets nobody else read it. */
    private void write(List<String> lines) throws IOException {
        Path target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
        SecretFiles.replace(target, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
