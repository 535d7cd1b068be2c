/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * The standard streams and environment variables of a command.
 *
 * @param out receives only the command's result
 * @param err receives errors and progress
 * @param environment the environment variables
 */
public record Console(InputStream in, PrintStream out, PrintStream err, Map<String, String> environment) {
    private static final int FILE_TYPE = 0xf000;
    private static final int PIPE = 0x1000;
    private static final int SOCKET = 0xc000;

    /**
     * Returns the console of this process. Later writes to {@link System#out} are discarded, so that libraries cannot
     * corrupt the command output.
     */
    public static Console takeOverStandardStreams() {
        System.setOut(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
        return new Console(System.in, utf8(FileDescriptor.out), utf8(FileDescriptor.err), System.getenv());
    }

    /**
     * Opens a UTF-8 stream regardless of the locale, because events are raw bytes and charts use non-ASCII characters.
     */
    private static PrintStream utf8(FileDescriptor descriptor) {
        return new PrintStream(
                new BufferedOutputStream(new FileOutputStream(descriptor)), true, StandardCharsets.UTF_8);
    }

    /** Prints a message to standard error, keeping it separate from the result. */
    public void note(String line) {
        err.println(line);
    }

    /**
     * Checks standard output for write errors. Call after printing.
     *
     * @throws ClosedOutputException if the consumer has closed the pipe
     * @throws CommandException if the output file cannot be written
     */
    public void checkOpen() {
        if (out.checkError()) {
            throw isPipeOrSocket()
                    ? new ClosedOutputException()
                    : CommandException.failed("cannot write to standard output; check whether the disk is full");
        }
    }

    /** Returns whether standard output is a pipe or socket, which the consumer may close early. */
    private static boolean isPipeOrSocket() {
        try {
            int type = (int) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode") & FILE_TYPE;
            return type == PIPE || type == SOCKET;
        } catch (IOException | UnsupportedOperationException e) {
            return true; // Unknown file type, so assume a pipe.
        }
    }
}
