/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Holds the accounts, signing keys and quotas: in files on a standalone server, and as shared state in a cluster. */
public interface SecurityStore {
    /** A text that the store holds. */
    enum Document {
        /** See {@link AccountRegistry}. */
        ACCOUNTS,
        /** See {@link SigningKeys}. */
        SIGNING_KEYS,
        /** See {@link QuotaConfig}. */
        QUOTAS;

        /** Returns the usual name of the document's file. */
        public String fileName() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** A change of a document. It is applied again if another change has come first. */
    @FunctionalInterface
    interface Edit {
        String apply(String text) throws IOException;
    }

    /** Thrown if a change may succeed later. The message is meant for the caller. */
    final class UnavailableException extends IOException {
        private static final long serialVersionUID = 1L;

        public UnavailableException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * Returns the latest known text, which is empty if no quotas are set. Does not use the network.
     *
     * @throws IOException if the document is missing or unreadable
     */
    String read(Document document) throws IOException;

    /** Changes a document durably. A missing one is passed as an empty text. Blocks. */
    void update(Document document, Edit edit) throws IOException;

    /** Returns where a document is stored, for messages. */
    String locationOf(Document document);

    /** Returns whether {@link #read} never sees a partial change. */
    boolean isAtomic();
}
