/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Changes to BookKeeper's behavior that depend on its implementation. Review them when upgrading BookKeeper. */
@NullMarked
package io.headrace.persistence.bookkeeper.patch;

import org.jspecify.annotations.NullMarked;
