/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The audit log of logins, denials and changes. Listeners add events to {@code AuditLog} from any thread.
 * {@code AuditWriter} writes them to a stream in the system scope, on dedicated threads that may block.
 */
@NullMarked
package io.headrace.server.audit;

import org.jspecify.annotations.NullMarked;
