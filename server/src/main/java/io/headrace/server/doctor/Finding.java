/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

/**
 * The result of a check.
 *
 * @param check the short name of the check
 * @param found the observed result
 * @param advice the suggested remedy, or empty if no action is needed
 */
public record Finding(Level level, String check, String found, String advice) {

    /** The severity of a finding. */
    public enum Level {
        OK,
        /** A condition that may cause a failure later. */
        WARNING,
        /** A current or certain future failure. */
        PROBLEM
    }
}
