/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Archives in long-term storage, used as the mirror target for backups and as the mirror source for restores. The
 * format is defined in {@code archive.proto}. Data files are written before the restore point that references them, so
 * an interrupted backup leaves the previous restore point intact. The next backup deletes the orphaned files after
 * writing its own restore point. All code runs on the mirror's event loop.
 */
@NullMarked
package io.headrace.mirror.archive;

import org.jspecify.annotations.NullMarked;
