/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Binary serialization of Java records, derived from their components; see {@code RecordCodec}. Used for logged and
 * stored stream metadata, and for segment records that carry no client data.
 */
@NullMarked
package io.headrace.engine.codec;

import org.jspecify.annotations.NullMarked;
