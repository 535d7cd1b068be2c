/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.tiering.compression.CompressedBody;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.DataFormatException;

/** Searches a server's files for event data, which a plain search would miss in compressed chunk records. */
public final class StoredText {
    /** The first bytes of a Zstandard frame. */
    private static final String MAGIC = new String(HexFormat.of().parseHex("28b52ffd"), StandardCharsets.ISO_8859_1);

    /** A record header ends with the length of the body and two checksums. */
    private static final int LENGTH_BEFORE_BODY = 3 * Integer.BYTES;

    private static final int BLOCK_BYTES = 256 << 10;

    private StoredText() {}

    /** Returns whether the file or any compressed record in it contains the ASCII text. */
    public static boolean isIn(Path file, String text) throws IOException {
        return position(Files.readAllBytes(file), text) >= 0;
    }

    /** Returns the position of the text or of the Zstandard frame that contains it, or -1. */
    public static int position(byte[] bytes, String text) {
        String stored = new String(bytes, StandardCharsets.ISO_8859_1);
        for (int frame = stored.indexOf(MAGIC); frame >= 0; frame = stored.indexOf(MAGIC, frame + 1)) {
            if (decompress(Unpooled.wrappedBuffer(bytes), frame - CompressedBody.HEADER_BYTES)
                    .contains(text)) {
                return frame;
            }
        }
        return stored.indexOf(text);
    }

    private static String decompress(ByteBuf file, int body) {
        ByteBuf data = Unpooled.wrappedBuffer(new byte[BLOCK_BYTES]).clear();
        try {
            CompressedBody.decode(file.slice(body, file.getInt(body - LENGTH_BEFORE_BODY)), data);
            return data.toString(StandardCharsets.ISO_8859_1);
        } catch (DataFormatException | IndexOutOfBoundsException | IllegalArgumentException e) {
            // The record is still being written, or the magic number occurred by chance.
            return "";
        }
    }
}
