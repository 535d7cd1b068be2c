/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;

/**
 * Thrown when a journal file no longer contains the data that was written and synced, due to a disk fault or external
 * modification. The message includes the file, the position and the remedy.
 */
public final class CorruptJournalException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptJournalException(String message) {
        super(message);
    }
}
