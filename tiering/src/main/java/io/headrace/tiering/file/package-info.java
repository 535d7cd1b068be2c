/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Stores chunks as files on a local file system or NFS. All code runs on the storage's worker threads and may block.
 * Operations are acknowledged only after the file and its directory have been synced.
 */
@NullMarked
package io.headrace.tiering.file;

import org.jspecify.annotations.NullMarked;
