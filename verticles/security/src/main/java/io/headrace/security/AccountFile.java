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

/** Edits an accounts file, preserving comments and unrelated lines. Servers pick up changes within two seconds. */
public final class AccountFile {
    private static final int RANDOM_BYTES = 18;

    /** Same iteration count as Pravega. */
    private static final int RANDOM_ITERATIONS = 5_000;

    private final Path path;
    private final int iterations;

    /**
     * Creates an editor without accessing the file.
     *
     * @param path the accounts file; need not exist
     */
    public AccountFile(Path path) {
        this(path, PasswordHash.ITERATIONS);
    }

    /**
     * Creates an editor with a custom hashing cost.
     *
     * @param iterations the PBKDF2 iteration count; use 1 only in tests
     */
    public AccountFile(Path path, int iterations) {
        this.path = path;
        this.iterations = iterations;
    }

    /**
     * A user entry.
     *
     * @param grants the user's permissions
     */
    public record User(String name, Grants grants) {}

    /** A modification of the accounts file. */
    @FunctionalInterface
    public interface Change {
        /**
         * Applies the change.
         *
         * @throws IllegalArgumentException if the change is invalid
         */
        void applyTo(AccountFile accounts) throws IOException;
    }

    /** Generates a cryptographically random password. */
    public static String randomPassword() {
        byte[] random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        return Base64.getUrlEncoder().encodeToString(random);
    }

    /** Returns all users in file order. */
    public List<User> users() throws IOException {
        return AccountRegistry.parse(readLines()).all().stream()
                .map(account -> new User(account.name(), account.grants()))
                .toList();
    }

    /** Returns a message for each parse error in the file. */
    public List<String> parseErrors() throws IOException {
        return AccountRegistry.parse(readLines()).parseErrors();
    }

    /**
     * Adds a user with no permissions.
     *
     * @throws IllegalArgumentException if the user already exists, or the username or password is invalid
     */
    public void add(String user, String password) throws IOException {
        add(user, password, iterations);
    }

    /**
     * Like {@link #add(String, String)}, but for a {@link #randomPassword}. Such a password cannot be guessed, so a
     * cheap hash is used to speed up the first start and login. The timing of a failed login then reveals that the user
     * exists, so use this only for well-known usernames.
     */
    public void addWithRandomPassword(String user, String randomPassword) throws IOException {
        add(user, randomPassword, RANDOM_ITERATIONS);
    }

    private void add(String user, String password, int iterations) throws IOException {
        if (user.isBlank()
                || user.startsWith("#")
                || !user.equals(user.strip())
                || !isPrintable(user)
                || user.contains(":")) {
            throw new IllegalArgumentException("invalid username \"" + user
                    + "\": must not be blank, contain ':' or control characters, start with '#', or have"
                    + " surrounding spaces");
        }
        if (find(user).isPresent()) {
            throw new IllegalArgumentException("user " + user + " already exists");
        }
        List<String> lines = readLines();
        lines.add(new Account(user, hash(password, iterations), Grants.NONE).toLine());
        write(lines);
    }

    /**
     * Changes a user's password, leaving the permissions unchanged.
     *
     * @throws IllegalArgumentException if the user does not exist or the password is invalid
     */
    public void changePassword(String user, String password) throws IOException {
        PasswordHash hash = hash(password, iterations);
        change(user, account -> new Account(user, hash, account.grants()));
    }

    /**
     * Grants a permission, replacing any grant with the same pattern. The grant is inserted before broader ones so that
     * it takes precedence.
     *
     * @param pattern see {@link Grant}
     * @throws IllegalArgumentException if the user does not exist or the pattern is invalid
     */
    public void grant(String user, String pattern, Level level) throws IOException {
        List<String> errors = new ArrayList<>();
        Grant grant = new Grant(pattern, level);
        if (!Grants.parse(grant.toString(), errors).grants().equals(List.of(grant)) || !isPrintable(pattern)) {
            throw new IllegalArgumentException(
                    "invalid resource \"" + pattern + "\": expected a name such as prn::/scope:plant/stream:raw");
        }
        change(user, account -> new Account(user, account.password(), withGrant(account.grants(), grant)));
    }

    /**
     * Revokes a permission.
     *
     * @throws IllegalArgumentException if the user does not exist or has no grant with this pattern
     */
    public void revoke(String user, String pattern) throws IOException {
        change(user, account -> {
            List<Grant> remaining = withoutPattern(account.grants(), pattern);
            if (remaining.size() == account.grants().grants().size()) {
                throw new IllegalArgumentException(
                        user + " has no permission for " + pattern + "; current permissions: " + account.grants());
            }
            return new Account(user, account.password(), new Grants(remaining));
        });
    }

    /**
     * Removes a user.
     *
     * @throws IllegalArgumentException if the user does not exist
     */
    public void remove(String user) throws IOException {
        var unused = find(user).orElseThrow(() -> userNotFound(user));
        List<String> lines = readLines();
        lines.removeIf(line -> isEntryFor(line, user));
        write(lines);
    }

    private void change(String user, UnaryOperator<Account> change) throws IOException {
        Account account = find(user).orElseThrow(() -> userNotFound(user));
        String changed = change.apply(account).toLine();
        List<String> lines = readLines();
        lines.replaceAll(line -> isEntryFor(line, user) ? changed : line);
        write(lines);
    }

    /** Inserts a grant so that longer, more specific patterns come first, because the first match wins. */
    private static Grants withGrant(Grants grants, Grant grant) {
        List<Grant> all = new ArrayList<>(withoutPattern(grants, grant.pattern()));
        int index = 0;
        while (index < all.size()
                && all.get(index).pattern().length() > grant.pattern().length()) {
            index++;
        }
        all.add(index, grant);
        return new Grants(all);
    }

    private static List<Grant> withoutPattern(Grants grants, String pattern) {
        return grants.grants().stream()
                .filter(grant -> !grant.pattern().equals(pattern))
                .toList();
    }

    private static IllegalArgumentException userNotFound(String user) {
        return new IllegalArgumentException("user " + user + " does not exist");
    }

    private static PasswordHash hash(String password, int iterations) {
        if (password.isEmpty()) {
            throw new IllegalArgumentException("password must not be empty");
        }
        return PasswordHash.of(password, iterations);
    }

    private static boolean isPrintable(String text) {
        return text.chars().noneMatch(Character::isISOControl);
    }

    private static boolean isEntryFor(String line, String user) {
        return line.startsWith(user + ":");
    }

    private Optional<Account> find(String user) throws IOException {
        return Optional.ofNullable(AccountRegistry.parse(readLines()).find(user));
    }

    private List<String> readLines() throws IOException {
        return Files.exists(path)
                ? new ArrayList<>(Files.readAllLines(path, StandardCharsets.UTF_8))
                : new ArrayList<>();
    }

    /** Replaces the file atomically, with restricted permissions. */
    private void write(List<String> lines) throws IOException {
        Path target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
        SecretFiles.replace(target, (String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
