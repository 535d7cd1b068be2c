/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Encodes and decodes one command type.
 *
 * @param code the type code in the frame header
 */
record Codec<C extends WireCommand>(
        int code, Class<C> type, Function<FieldReader, C> reader, BiConsumer<C, FieldWriter> writer) {

    C read(FieldReader in) {
        return reader.apply(in);
    }

    void write(WireCommand command, FieldWriter out) {
        writer.accept(type.cast(command), out);
    }
}
