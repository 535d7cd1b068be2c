/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;

/**
 * Skips a test that needs a missing program, such as a browser. With {@code -Dheadrace.prerequisites=required}, as in CI,
 * the test fails instead.
 */
public final class Prerequisites {
    private Prerequisites() {}

    /** Skips or fails the current test unless the program is available. */
    public static void requireProgram(boolean isAvailable, String problem) {
        if (!isAvailable) {
            missingProgram(problem);
        }
    }

    /** Skips or fails the current test. Never returns; the result type allows its use in an expression. */
    @SuppressWarnings("TypeParameterUnusedInFormals")
    public static <T> T missingProgram(String problem) {
        return "required".equals(System.getProperty("headrace.prerequisites"))
                ? Assertions.fail(problem)
                : Assumptions.abort(problem);
    }
}
