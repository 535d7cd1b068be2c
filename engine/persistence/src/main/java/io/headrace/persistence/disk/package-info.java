/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * What several parts need of the local disk: how much room it has, and small files that are replaced as a whole. Calls block,
 * except for asking how much room there is; so they do not belong on an event loop.
 */
@NullMarked
package io.headrace.persistence.disk;

import org.jspecify.annotations.NullMarked;
