/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The parsed contents of an accounts file in Pravega's format, with one account per line:
 * {@code user:hash:pattern,LEVEL;pattern,LEVEL}. Lines starting with {@code #} are comments. If a user appears twice,
 * the last line wins.
 *
 * <p>Unlike in Pravega 0.13, parsing continues after an empty or malformed line.
 */
final class AccountRegistry {
    private static final char COMMENT = '#';

    static final AccountRegistry NONE = new AccountRegistry(Map.of(), List.of());

    private final Map<String, Account> byName;
    private final List<String> errors;

    private AccountRegistry(Map<String, Account> byName, List<String> errors) {
        this.byName = byName;
        this.errors = errors;
    }

    static AccountRegistry parse(List<String> lines) {
        Map<String, Account> accounts = new LinkedHashMap<>();
        List<String> errors = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (!line.isBlank() && line.charAt(0) != COMMENT) {
                List<String> lineErrors = new ArrayList<>();
                Account account = parseAccount(line, lineErrors);
                if (account != null) {
                    accounts.put(account.name(), account);
                }
                for (String error : lineErrors) {
                    errors.add("line " + (i + 1) + ": " + error);
                }
            }
        }
        return new AccountRegistry(accounts, List.copyOf(errors));
    }

    private static @Nullable Account parseAccount(String line, List<String> errors) {
        String[] parts = line.split(":", 3);
        if (parts.length < 2 || parts[0].isEmpty()) {
            errors.add("malformed account, expected user:hash:permissions");
            return null;
        }
        try {
            PasswordHash password = PasswordHash.parse(parts[1].strip());
            return new Account(parts[0], password, parts.length < 3 ? Grants.NONE : Grants.parse(parts[2], errors));
        } catch (IllegalArgumentException e) {
            errors.add(parts[0] + " cannot log in: " + e.getMessage());
            return null;
        }
    }

    /** Returns the user's account, or null if it does not exist. */
    @Nullable
    Account find(String name) {
        return byName.get(name);
    }

    List<Account> all() {
        return List.copyOf(byName.values());
    }

    /** Returns an audit event for each difference from a previous version of the file. */
    List<AuditEvent> changesSince(AccountRegistry before) {
        List<AuditEvent> changes = new ArrayList<>();
        Set<String> names = new TreeSet<>(before.byName.keySet());
        names.addAll(byName.keySet());
        for (String name : names) {
            Account previous = before.find(name);
            Account current = find(name);
            if (previous == null) {
                changes.add(AuditEvent.fileChanged("addUser", AccessControl.USER_PREFIX + name));
            } else if (current == null) {
                changes.add(AuditEvent.fileChanged("removeUser", AccessControl.USER_PREFIX + name));
            } else {
                if (!current.password().equals(previous.password())) {
                    changes.add(AuditEvent.fileChanged("changePassword", AccessControl.USER_PREFIX + name));
                }
                if (!current.grants().equals(previous.grants())) {
                    changes.add(AuditEvent.fileChanged("changePermissions", AccessControl.USER_PREFIX + name));
                }
            }
        }
        return changes;
    }

    /** Returns the parse errors, with line numbers. The messages contain no secrets. */
    List<String> parseErrors() {
        return errors;
    }
}
