/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests of the journal, on real files and on a disk in memory that fails and forgets. */
@NullMarked
package io.headrace.persistence.journal;

import org.jspecify.annotations.NullMarked;
