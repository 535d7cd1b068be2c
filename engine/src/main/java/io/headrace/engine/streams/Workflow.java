/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Work.Subject;
import java.util.List;

/** Defines the steps for one type of work. */
interface Workflow {

    /** Returns the calls of the current step. A step without calls completes immediately. */
    List<Call> calls(Subject subject, StreamsContext context);

    /**
     * Called when all calls of the step have taken effect. Logs the result, then starts the next step or completes the
     * work.
     */
    void onStepCompleted(Subject subject, CallResults results, StreamsContext context);
}
