/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

/** The test tier that Maven is running. Tests tagged {@code scaled} use it to size their workload. */
public enum TestTier {
    /** {@code mvn verify}, and runs from an IDE. */
    DEFAULT,
    /** {@code mvn verify -Plong}. */
    LONG,
    /** {@code mvn verify -Psoak}. */
    SOAK;

    /** Returns the tier named by the system property {@code headrace.tier}. */
    public static TestTier current() {
        return valueOf(System.getProperty("headrace.tier", "DEFAULT"));
    }

    /** Returns the size of a workload: {@code full} in the soak tier, and {@code reduced} in the others. */
    public static int size(int reduced, int full) {
        return current() == SOAK ? full : reduced;
    }

    /** Returns the size of a workload in the current tier. */
    public static int size(int inDefault, int inLong, int inSoak) {
        return current() == DEFAULT ? inDefault : size(inLong, inSoak);
    }
}
