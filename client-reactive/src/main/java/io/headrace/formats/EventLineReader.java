/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits input into lines, one per event, without decoding them. Strips line terminators ({@code \n} or {@code \r\n})
 * and a UTF-8 byte order mark at the start of the input.
 */
public final class EventLineReader {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

    private final InputStream input;
    private final int maxBytes;

    /** Holds the unconsumed input between {@code from} and {@code to}. */
    private final byte[] buffer;

    private int from;
    private int to;
    private long lineNumber;

    /**
     * Creates a reader for an input stream.
     *
     * @param maxBytes the maximum line length
     */
    public EventLineReader(InputStream input, int maxBytes) {
        this(input, maxBytes, new byte[BUFFER_BYTES], 0);
    }

    private EventLineReader(InputStream input, int maxBytes, byte[] buffer, int length) {
        this.input = input;
        this.maxBytes = maxBytes;
        this.buffer = buffer;
        this.to = length;
    }

    /** Creates a reader for a byte array. */
    public static EventLineReader of(byte[] text) {
        return new EventLineReader(InputStream.nullInputStream(), Integer.MAX_VALUE, text, text.length);
    }

    /** Returns the 1-based number of the last line read. */
    public long lineNumber() {
        return lineNumber;
    }

    /**
     * Returns the next line, or null at the end of the input.
     *
     * @throws IOException if reading fails or the line is too long
     */
    public byte @Nullable [] next() throws IOException {
        if (!hasMore()) {
            return null;
        }
        lineNumber++;
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        boolean isTerminated = false;
        while (!isTerminated && hasMore()) {
            int end = indexOfNewline();
            isTerminated = end < to;
            append(line, end);
            from = isTerminated ? end + 1 : end;
        }
        return content(line.toByteArray(), isTerminated);
    }

    /** Returns the next non-blank line, or null at the end of the input. */
    public byte @Nullable [] nextNonBlank() throws IOException {
        byte[] line = next();
        while (line != null && isBlank(line)) {
            line = next();
        }
        return line;
    }

    private static boolean isBlank(byte[] line) {
        for (byte b : line) {
            if (b != ' ' && b != '\t' && b != '\r') {
                return false;
            }
        }
        return true;
    }

    private boolean hasMore() throws IOException {
        if (from == to) {
            from = 0;
            to = Math.max(0, input.read(buffer));
        }
        return from < to;
    }

    /** Returns the index of the next newline, or {@code to} if the buffer has none. */
    private int indexOfNewline() {
        int at = from;
        while (at < to && buffer[at] != '\n') {
            at++;
        }
        return at;
    }

    private void append(ByteArrayOutputStream line, int end) throws IOException {
        if (line.size() + end - from > maxBytes) {
            throw new IOException("line " + lineNumber + " is longer than " + maxBytes + " bytes");
        }
        line.write(buffer, from, end - from);
    }

    /** Strips the byte order mark and the terminator's carriage return. */
    private byte[] content(byte[] line, boolean isTerminated) {
        int begin = lineNumber == 1 && startsWithBom(line) ? BYTE_ORDER_MARK.length : 0;
        int end = isTerminated && line.length > begin && line[line.length - 1] == '\r' ? line.length - 1 : line.length;
        return begin == 0 && end == line.length ? line : Arrays.copyOfRange(line, begin, end);
    }

    private static boolean startsWithBom(byte[] line) {
        int length = BYTE_ORDER_MARK.length;
        return line.length >= length && Arrays.equals(line, 0, length, BYTE_ORDER_MARK, 0, length);
    }
}
