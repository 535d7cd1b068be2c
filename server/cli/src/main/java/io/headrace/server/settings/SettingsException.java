/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

/** Thrown if a setting is unknown or has an invalid value. The message is shown to the user. */
public final class SettingsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a one-line message that explains how to correct the setting. */
    public SettingsException(String message) {
        super(message, null, false, false);
    }
}
