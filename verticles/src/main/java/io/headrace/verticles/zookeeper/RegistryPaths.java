/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

/** The ZooKeeper paths used by a cluster. */
final class RegistryPaths {
    static final String ROOT = "/headrace";

    /** The immutable cluster metadata, written by the first node, and the stored feature level. */
    static final String METADATA = ROOT + "/cluster";

    /** Identity of the long-term storage that all nodes share. */
    static final String STORAGE = ROOT + "/storage";

    /** The ensemble size and quorums for new ledgers, such as {@code 2/2/2}. */
    static final String QUORUMS = ROOT + "/quorums";

    /** The assignment of partitions to nodes. */
    static final String ASSIGNMENT = ROOT + "/assignment";

    /** Has one ephemeral child per live node. */
    static final String NODES = ROOT + "/nodes";

    /** Has one ephemeral child per owned partition. */
    static final String OWNERS = ROOT + "/owners";

    /** Has one ephemeral child per live node, containing that node's report. */
    static final String REPORTS = ROOT + "/reports";

    /** Has one ephemeral child per node session; see {@link SessionMarker}. */
    static final String SESSIONS = ROOT + "/sessions";

    /** Has one child per partition, which its first owner creates. */
    static final String LOGS = ROOT + "/logs";

    /** An ephemeral znode that exists while automation stops a machine. */
    static final String MAINTENANCE = ROOT + "/maintenance";

    private RegistryPaths() {}

    static String session(long id) {
        return SESSIONS + "/" + Long.toHexString(id);
    }

    static String node(String id) {
        return NODES + "/" + id;
    }

    static String report(String id) {
        return REPORTS + "/" + id;
    }

    static String owner(String partition) {
        return OWNERS + "/" + partition;
    }

    /** Returns the last path component. */
    static String name(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }
}
