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
final class Accounts {
    private static final char COMMENT = '#';

    static final Accounts NONE = new Accounts(Map.of(), List.of());

    private final Map<String, Account> byName;
    private final List<String> mistakes;

    private Accounts(Map<String, Account> byName, List<String> mistakes) {
        this.byName = byName;
        this.mistakes = mistakes;
    }

    static Accounts parse(List<String> lines) {
        Map<String, Account> accounts = new LinkedHashMap<>();
        List<String> mistakes = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (!line.isBlank() && line.charAt(0) != COMMENT) {
                List<String> ofLine = new ArrayList<>();
                Account account = account(line, ofLine);
                if (account != null) {
                    accounts.put(account.name(), account);
                }
                for (String mistake : ofLine) {
                    mistakes.add("line " + (i + 1) + ": " + mistake);
                }
            }
        }
        return new Accounts(accounts, List.copyOf(mistakes));
    }

    private static @Nullable Account account(String line, List<String> mistakes) {
        String[] parts = line.split(":", 3);
        if (parts.length < 2 || parts[0].isEmpty()) {
            mistakes.add("malformed account, expected user:hash:permissions");
            return null;
        }
        try {
            PasswordHash password = PasswordHash.parse(parts[1].strip());
            return new Account(parts[0], password, parts.length < 3 ? Grants.NONE : Grants.parse(parts[2], mistakes));
        } catch (IllegalArgumentException e) {
            mistakes.add(parts[0] + " cannot log in: " + e.getMessage());
            return null;
        }
    }

    /** Returns the user's account, or null if it does not exist. */
    @Nullable
    Account of(String name) {
        return byName.get(name);
    }

    List<Account> all() {
        return List.copyOf(byName.values());
    }

    /** Returns an audit event for each difference from a previous version of the file. */
    List<AuditEvent> changesSince(Accounts before) {
        List<AuditEvent> changes = new ArrayList<>();
        Set<String> names = new TreeSet<>(before.byName.keySet());
        names.addAll(byName.keySet());
        for (String name : names) {
            Account was = before.of(name);
            Account is = of(name);
            if (was == null) {
                changes.add(AuditEvent.changedFile("addUser", AccessControl.USER + name));
            } else if (is == null) {
                changes.add(AuditEvent.changedFile("removeUser", AccessControl.USER + name));
            } else {
                if (!is.password().equals(was.password())) {
                    changes.add(AuditEvent.changedFile("changePassword", AccessControl.USER + name));
                }
                if (!is.grants().equals(was.grants())) {
                    changes.add(AuditEvent.changedFile("changePermissions", AccessControl.USER + name));
                }
            }
        }
        return changes;
    }

    /** Returns the parse errors, with line numbers. The messages contain no secrets. */
    List<String> mistakes() {
        return mistakes;
    }
}
