/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** A precondition for updating or removing a table entry. */
public sealed interface TableCondition {

    /** Returns a condition that is always met. */
    static TableCondition none() {
        return new None();
    }

    /** Returns a condition that requires the key to be absent. */
    static TableCondition absent() {
        return new Absent();
    }

    /** Returns a condition that requires the key to have the given version. */
    static TableCondition version(TableVersion version) {
        return new Is(version);
    }

    /** See {@link #none}. */
    record None() implements TableCondition {}

    /** See {@link #absent}. */
    record Absent() implements TableCondition {}

    /** See {@link #version}. */
    record Is(TableVersion version) implements TableCondition {}
}
