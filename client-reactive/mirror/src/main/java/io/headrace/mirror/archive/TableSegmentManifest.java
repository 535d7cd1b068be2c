/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import java.util.List;

/**
 * The metadata of an archived table segment.
 *
 * @param keyLength the key length in bytes, or 0 for variable-length keys
 * @param pages the entries, in the order of the source
 */
record TableSegmentManifest(int keyLength, List<ArchiveDataFile> pages) {}
