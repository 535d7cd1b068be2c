/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Lets the Pravega client read and write streams with the format {@code records}. The serializers hold no state and run
 * on the Pravega client's threads.
 */
@NullMarked
package io.headrace.pravega;

import org.jspecify.annotations.NullMarked;
