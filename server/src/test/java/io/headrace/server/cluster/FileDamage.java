/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Random;

/** The ways in which a file is damaged. */
enum FileDamage {
    /** One bit is flipped, which turns the digit 1 into 9. */
    CORRUPT,
    TRUNCATED,
    MISSING;

    /** Returns the content after damaging it at a position, or empty if the file must be deleted. */
    Optional<byte[]> apply(byte[] content, int position) {
        return switch (this) {
            case CORRUPT -> {
                byte[] flipped = content.clone();
                flipped[position] ^= 8;
                yield Optional.of(flipped);
            }
            case TRUNCATED -> Optional.of(Arrays.copyOf(content, position));
            case MISSING -> Optional.empty();
        };
    }

    /** Damages a non-empty local file at a random position before its trailing zeros, which are usually preallocated space. */
    void apply(Path file, Random random) throws IOException {
        byte[] content = Files.readAllBytes(file);
        int used = content.length;
        while (used > 1 && content[used - 1] == 0) {
            used--;
        }
        Optional<byte[]> damaged = apply(content, random.nextInt(used));
        if (damaged.isPresent()) {
            Files.write(file, damaged.get());
        } else {
            Files.delete(file);
        }
    }
}
