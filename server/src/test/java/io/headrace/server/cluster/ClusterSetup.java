/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;

/**
 * The configuration of an {@link ObservedCluster}.
 *
 * @param smallDisks whether each process gets a file system that can be filled, which requires root
 * @param javaOptions additional JVM options for all processes
 */
record ClusterSetup(
        ClusterSpec spec, ClusterLayout layout, SharedStorage.Type storage, boolean smallDisks, String javaOptions) {

    /** Returns a cluster of machines that tiers to files. */
    static ClusterSetup of(ClusterSpec spec, int machines) {
        return new ClusterSetup(spec, ClusterLayout.machines(machines), SharedStorage.Type.FILES, false, "");
    }
}
