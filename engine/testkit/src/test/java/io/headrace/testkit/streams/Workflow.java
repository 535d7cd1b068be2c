/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

/** The multi-step workflows under test. {@link WorkflowScript} sets up and runs each one. */
enum Workflow {
    CREATE,
    UPDATE,
    RESPLIT,
    SCALE,
    OPEN_TRANSACTION,
    COMMIT,
    ROLLING_COMMIT,
    COMMIT_TOGETHER,
    ABORT,
    TRUNCATE,
    SEAL,
    DELETE,
    CREATE_AGAIN,
    CREATE_GROUP,
    UPDATE_GROUP,
    DELETE_GROUP,
    DELETE_SCOPE
}
