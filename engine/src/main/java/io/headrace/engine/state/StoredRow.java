/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

/** A loaded key and its value. Neither array may be modified. */
public final class StoredRow {
    private final byte[] key;
    private final byte[] value;

    public StoredRow(byte[] key, byte[] value) {
        this.key = key;
        this.value = value;
    }

    public byte[] key() {
        return key;
    }

    public byte[] value() {
        return value;
    }
}
