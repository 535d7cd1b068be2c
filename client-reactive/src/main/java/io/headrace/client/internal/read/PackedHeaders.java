/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Header;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * An immutable list of headers in a compact form. As objects, small headers take up to forty times their stored size, so a writer
 * could defeat the limits of readers, which count stored bytes.
 */
public final class PackedHeaders extends AbstractList<Header> implements RandomAccess {

    /** The names in UTF-8, each followed by its value. */
    private final byte[] bytes;

    /** The start of each name and of each value, and then the end. */
    private final int[] offsets;

    private final BitSet nullValues = new BitSet();

    PackedHeaders(List<Header> headers) {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        offsets = new int[2 * headers.size() + 1];
        for (int i = 0; i < headers.size(); i++) {
            Header header = headers.get(i);
            packed.writeBytes(header.name().getBytes(StandardCharsets.UTF_8));
            offsets[2 * i + 1] = packed.size();
            if (header.isNull()) {
                nullValues.set(i);
            } else {
                packed.writeBytes(header.value());
            }
            offsets[2 * i + 2] = packed.size();
        }
        bytes = packed.toByteArray();
    }

    @Override
    public Header get(int index) {
        int start = offsets[2 * Objects.checkIndex(index, size())];
        int valueStart = offsets[2 * index + 1];
        String name = new String(bytes, start, valueStart - start, StandardCharsets.UTF_8);
        return nullValues.get(index)
                ? Header.ofNull(name)
                : Header.of(name, Arrays.copyOfRange(bytes, valueStart, offsets[2 * index + 2]));
    }

    @Override
    public int size() {
        return offsets.length / 2;
    }
}
