/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

/** Terminates a command with an exit code and an actionable message for the user. */
public final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final int FAILED = 1;
    private static final int BAD_USAGE = 2;

    private final int exitCode;

    private CommandException(int exitCode, String message) {
        super(message, null, false, false);
        this.exitCode = exitCode;
    }

    /** Creates an exception for a command that failed despite valid arguments (exit code 1). */
    public static CommandException failed(String message) {
        return new CommandException(FAILED, message);
    }

    /** Creates an exception for invalid arguments (exit code 2). */
    public static CommandException badUsage(String message) {
        return new CommandException(BAD_USAGE, message);
    }

    public int exitCode() {
        return exitCode;
    }
}
