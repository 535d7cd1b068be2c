/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** An event or a checkpoint, as emitted by {@link GroupReader#eventsAndCheckpoints}. */
public sealed interface GroupEvent<T> {

    /** An event read from one of the group's streams. */
    record Read<T>(Event<T> event) implements GroupEvent<T> {}

    /**
     * A checkpoint that every group member must pass. Emission is suspended until {@link #pass} is called. The call
     * confirms that all preceding events have been processed, so a member that takes over this reader's segments
     * resumes from the checkpoint.
     */
    final class AtCheckpoint<T> implements GroupEvent<T> {
        private final String name;
        private final Runnable onPass;

        /**
         * Creates a checkpoint notification.
         *
         * @param onPass invoked on every call to {@link #pass}
         */
        public AtCheckpoint(String name, Runnable onPass) {
            this.name = name;
            this.onPass = onPass;
        }

        /** Returns the name given to {@link ReaderGroup#checkpoint}, or a random name for an automatic checkpoint. */
        public String name() {
            return name;
        }

        /**
         * Passes the checkpoint and resumes emission. May be called from any thread and needs to be called only once.
         */
        public void pass() {
            onPass.run();
        }

        @Override
        public String toString() {
            return "checkpoint " + name;
        }
    }
}
