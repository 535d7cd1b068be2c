/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/** Tests for audit event recording, deduplication and retention. */
@NullMarked
package io.headrace.server.audit;

import org.jspecify.annotations.NullMarked;
