/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.ClientErrors;
import io.headrace.codecs.name.Names;

/**
 * The qualified name of a key-value table.
 *
 * @param scope the scope (namespace) that contains the table
 * @param name the table name, unique among the scope's tables: up to {@value Names#MAX_USER_NAME} letters, digits, dots,
 *     hyphens and inner underscores
 */
public record TableName(String scope, String name) {

    /** @throws IllegalArgumentException if the scope or table name is invalid */
    public TableName {
        if (!Names.isScopeName(scope)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(scope, "scope"));
        }
        if (!Names.isUserName(name)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(name, "table"));
        }
    }

    /**
     * Parses {@code scope/table}.
     *
     * @throws IllegalArgumentException if the name is malformed
     */
    public static TableName of(String scopedName) {
        int slash = scopedName.indexOf('/');
        if (slash < 0) {
            throw new IllegalArgumentException("table name must have the form scope/table, got \"" + scopedName + "\"");
        }
        return new TableName(scopedName.substring(0, slash), scopedName.substring(slash + 1));
    }

    /** Returns {@code scope/table}. */
    @Override
    public String toString() {
        return scope + '/' + name;
    }
}
