/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Detects other protocols from the first bytes of a connection, for log messages. */
final class ProtocolDetector {
    private static final List<String> HTTP_METHODS =
            List.of("GET ", "PUT ", "POST", "HEAD", "DELE", "OPTI", "PATC", "CONN", "TRAC");

    private ProtocolDetector() {}

    /**
     * Describes eight bytes that are not a valid frame header.
     *
     * @param type the first four bytes
     * @param length the next four bytes
     */
    static String describe(int type, int length, int controllerPort) {
        String text = text(type);
        if (text.equals("PRI ")) {
            return "input looks like HTTP/2; gRPC clients must use the controller port"
                    + (controllerPort == 0 ? "" : " " + controllerPort);
        }
        if (HTTP_METHODS.contains(text)) {
            return "input looks like HTTP, but this port serves only the segment store wire protocol";
        }
        if (type >>> 16 == 0x1603) {
            return "input looks like TLS, but TLS is not enabled on this port";
        }
        return "unknown command " + type + " with length " + Integer.toUnsignedString(length);
    }

    private static String text(int bytes) {
        byte[] encoded = {(byte) (bytes >>> 24), (byte) (bytes >>> 16), (byte) (bytes >>> 8), (byte) bytes};
        return new String(encoded, StandardCharsets.ISO_8859_1);
    }
}
