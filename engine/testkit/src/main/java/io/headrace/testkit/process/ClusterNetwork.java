/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import java.util.Map;

/** Connects the processes of a {@link ProcessCluster}. By default, they reach each other directly on the loopback interface. */
public interface ClusterNetwork extends AutoCloseable {
    ClusterNetwork LOOPBACK = new ClusterNetwork() {};

    /** Returns the host at which the other processes reach a process. */
    default String hostOf(TestMember process) {
        return "127.0.0.1";
    }

    /** Returns the host at which the test and its commands reach a process. */
    default String externalHostOf(TestMember process) {
        return "127.0.0.1";
    }

    /** Called once before the first process starts, when all ports have been chosen. */
    default void connect(ProcessCluster cluster) {}

    /** Adapts a process to the network each time it starts. The settings are added to the command afterwards. */
    default void configure(TestMember process, Map<String, String> settings, ProcessBuilder command) {}

    @Override
    default void close() {}
}
