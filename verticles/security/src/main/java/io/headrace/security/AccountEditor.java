/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.security.SecurityStore.Document;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Edits the documents of a {@link SecurityStore}, preserving comments and unrelated lines. Servers pick up changes within
 * two seconds.
 */
public final class AccountEditor {
    private static final int RANDOM_BYTES = 18;

    /** Same iteration count as Pravega. */
    private static final int RANDOM_ITERATIONS = 5_000;

    private final SecurityStore store;
    private final Set<Document> changed = EnumSet.noneOf(Document.class);
    private final int iterations;

    /**
     * Creates an editor without accessing the file.
     *
     * @param path the accounts file; need not exist
     */
    public AccountEditor(Path path) {
        this(path, PasswordHash.ITERATIONS);
    }

    /**
     * Creates an editor with a custom hashing cost.
     *
     * @param iterations the PBKDF2 iteration count; use 1 only in tests
     */
    public AccountEditor(Path path, int iterations) {
        this(FileSecurityStore.beside(path), iterations);
    }

    public AccountEditor(SecurityStore store) {
        this(store, PasswordHash.ITERATIONS);
    }

    private AccountEditor(SecurityStore store, int iterations) {
        this.store = store;
        this.iterations = iterations;
    }

    /**
     * A user entry.
     *
     * @param grants the user's permissions
     */
    public record User(String name, Grants grants) {}

    private void update(Document document, SecurityStore.Edit edit) throws IOException {
        store.update(document, edit);
        changed.add(document);
    }

    /** Returns the documents that this editor has written. */
    Set<Document> changedDocuments() {
        return changed;
    }

    /** A modification of the store. */
    @FunctionalInterface
    public interface Change {
        /**
         * Applies the change.
         *
         * @throws IllegalArgumentException if the change is invalid
         */
        void applyTo(AccountEditor accounts) throws IOException;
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
        String entry = new Account(user, hash(password, iterations), Grants.NONE).toLine();
        editAccounts(lines -> {
            if (AccountRegistry.parse(lines).find(user) != null) {
                throw new IllegalArgumentException("user " + user + " already exists");
            }
            lines.add(entry);
        });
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
        editAccounts(lines -> {
            var unused = require(lines, user);
            lines.removeIf(line -> isEntryFor(line, user));
        });
    }

    /** Creates or replaces a user with all permissions, and with a {@link #randomPassword}. The name must be well known. */
    public void resetAdministrator(String user, String randomPassword) throws IOException {
        Grants all = new Grants(List.of(new Grant("prn::*", Level.READ_UPDATE)));
        String entry = new Account(user, hash(randomPassword, RANDOM_ITERATIONS), all).toLine();
        editAccounts(lines -> {
            lines.removeIf(line -> isEntryFor(line, user));
            lines.add(entry);
        });
    }

    /**
     * Sets the quota of a user, of {@code token:NAME}, or of {@code *} for all others.
     *
     * @param limits such as {@code in=20MB/s connections=50}, or empty to remove the quota
     * @throws IllegalArgumentException if the limits are invalid, or there is no quota to remove
     */
    public void setQuota(String principal, String limits) throws IOException {
        update(Document.QUOTAS, text -> QuotaConfig.withEntry(text, principal, limits));
    }

    /** Returns the limits of each entry in the quotas. */
    public SortedMap<String, String> quotas() throws IOException {
        return WatchedFile.of(store, Document.QUOTAS, QuotaConfig::parse)
                .content()
                .limits();
    }

    /** Generates a new token signing key. The previous key remains valid until the next rotation. */
    public void rotateSigningKey() throws IOException {
        update(Document.SIGNING_KEYS, SigningKeys::rotate);
    }

    private void change(String user, UnaryOperator<Account> change) throws IOException {
        editAccounts(lines -> {
            String changed = change.apply(require(lines, user)).toLine();
            lines.replaceAll(line -> isEntryFor(line, user) ? changed : line);
        });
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

    private static Account require(List<String> lines, String user) {
        Account account = AccountRegistry.parse(lines).find(user);
        if (account == null) {
            throw new IllegalArgumentException("user " + user + " does not exist");
        }
        return account;
    }

    private List<String> readLines() throws IOException {
        try {
            return store.read(Document.ACCOUNTS).lines().toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    private void editAccounts(Consumer<List<String>> change) throws IOException {
        update(Document.ACCOUNTS, text -> {
            List<String> lines = new ArrayList<>(text.lines().toList());
            change.accept(lines);
            return String.join("\n", lines) + "\n";
        });
    }
}
