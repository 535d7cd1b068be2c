/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.Set;

/**
 * A node's current ability to serve partitions.
 *
 * @param blocked the local partitions that failed to open because of a local disk failure
 * @param localState the partitions that the node can serve without long-term storage
 */
public record NodeCondition(Set<NodeFault> faults, Set<String> blocked, Set<String> localState) {}
