/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;

/**
 * A file does not have what was written and synced: the disk, or somebody, has changed it. The message says which file, where,
 * and what to do.
 */
public final class DamagedException extends IOException {
    private static final long serialVersionUID = 1L;

    DamagedException(String message) {
        super(message);
    }
}
