/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps each document in a file, which operators may also edit. Only the quotas file may be missing. */
public record FileSecurityStore(Path accounts, Path signingKeys, Path quotas) implements SecurityStore {

    /** Returns the store whose other files have their usual names, beside the accounts file. */
    public static FileSecurityStore beside(Path accounts) {
        return new FileSecurityStore(
                accounts,
                accounts.resolveSibling(Document.SIGNING_KEYS.fileName()),
                accounts.resolveSibling(Document.QUOTAS.fileName()));
    }

    public Path pathOf(Document document) {
        return switch (document) {
            case ACCOUNTS -> accounts;
            case SIGNING_KEYS -> signingKeys;
            case QUOTAS -> quotas;
        };
    }

    @Override
    public String read(Document document) throws IOException {
        return document == Document.QUOTAS && Files.notExists(quotas)
                ? ""
                : new String(Files.readAllBytes(pathOf(document)), StandardCharsets.UTF_8);
    }

    /** Replaces the file atomically, with restricted permissions. */
    @Override
    public void update(Document document, Edit edit) throws IOException {
        Path path = pathOf(document);
        boolean exists = Files.exists(path);
        String text = edit.apply(exists ? Files.readString(path) : "");
        SecretFiles.replace(exists ? path.toRealPath() : path.toAbsolutePath(), text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String locationOf(Document document) {
        return pathOf(document).toAbsolutePath().toString();
    }

    @Override
    public boolean isAtomic() {
        return false;
    }
}
