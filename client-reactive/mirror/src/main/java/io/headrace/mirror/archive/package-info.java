/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * An archive in a long-term storage, as the target of a mirror that makes a backup, and as the source of one that restores it. Its
 * format is in {@code archive.proto}. Data are written first, then the point in time that refers to them. So a mirror that is
 * killed leaves the point before, and files that the next one deletes when it has written its point.
 */
@NullMarked
package io.headrace.mirror.archive;

import org.jspecify.annotations.NullMarked;
