/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.security.SecurityStore.Document;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/** One version of all documents of a {@link SecurityStore}. */
public record SecurityDocuments(String accounts, String signingKeys, String quotas) {

    /**
     * Reads and validates files. Missing signing keys yield an empty text.
     *
     * @throws IOException if a file is unreadable or malformed; the message names the file
     */
    public static SecurityDocuments read(FileSecurityStore files) throws IOException {
        SecurityDocuments documents = new SecurityDocuments(
                files.read(Document.ACCOUNTS),
                Files.exists(files.signingKeys()) ? files.read(Document.SIGNING_KEYS) : "",
                files.read(Document.QUOTAS));
        if (!documents.signingKeys.isEmpty()) {
            var unusedKeys = WatchedFile.of(files, Document.SIGNING_KEYS, SigningKeys::parse);
        }
        var unusedQuotas = WatchedFile.of(files, Document.QUOTAS, QuotaConfig::parse);
        return documents;
    }

    public String get(Document document) {
        return switch (document) {
            case ACCOUNTS -> accounts;
            case SIGNING_KEYS -> signingKeys;
            case QUOTAS -> quotas;
        };
    }

    /** Returns a copy with another text for one document. */
    public SecurityDocuments with(Document document, String text) {
        return new SecurityDocuments(
                document == Document.ACCOUNTS ? text : accounts,
                document == Document.SIGNING_KEYS ? text : signingKeys,
                document == Document.QUOTAS ? text : quotas);
    }

    /** Returns these documents, with a new signing key if they have none. */
    public SecurityDocuments withSigningKey() {
        return signingKeys.isEmpty() ? with(Document.SIGNING_KEYS, SigningKeys.rotate("")) : this;
    }

    /** Returns whether any user can log in. */
    public boolean hasUsers() {
        return !AccountRegistry.parse(accounts.lines().toList()).all().isEmpty();
    }

    /** Describes what has changed since other documents, such as {@code removeUser user:ann}. Reveals no secrets. */
    public List<String> changesSince(SecurityDocuments before) {
        List<String> changes = new ArrayList<>();
        AccountRegistry.parse(accounts.lines().toList())
                .changesSince(AccountRegistry.parse(before.accounts.lines().toList()))
                .forEach(event -> changes.add(event.operation() + " " + event.resource()));
        for (Document document : List.of(Document.SIGNING_KEYS, Document.QUOTAS)) {
            if (!get(document).strip().equals(before.get(document).strip())) {
                changes.add("changeFile " + document.fileName());
            }
        }
        return changes;
    }

    /** Redacted to keep the hashes and keys out of logs. */
    @Override
    public String toString() {
        return "SecurityDocuments";
    }
}
