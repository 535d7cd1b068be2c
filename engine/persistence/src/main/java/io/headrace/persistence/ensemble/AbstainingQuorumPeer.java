/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.common.X509Exception;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.Election;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.QuorumPeer;

/**
 * A ZooKeeper server that joins an election late if it has just lost its followers, so that the others choose among themselves.
 *
 * <p>A server votes over connections that it opens itself. One that accepts no connections would therefore win every election
 * as long as it has the newest data or the highest ID, although no follower can reach it. Abstaining is always safe, because any
 * quorum holds all committed writes. It only delays an election that needs this server's vote.
 */
final class AbstainingQuorumPeer extends QuorumPeer {
    /** Covers an election, and the difference between the times at which the servers notice the failure. */
    private static final long ABSTENTION_MILLIS = 1_500;

    /** Confined to this thread. */
    private boolean hasLed;

    AbstainingQuorumPeer() throws SaslException {}

    @Override
    protected Leader makeLeader(FileTxnSnapLog log) throws IOException, X509Exception {
        hasLed = true;
        return super.makeLeader(log);
    }

    @Override
    protected Election makeLEStrategy() {
        if (hasLed) {
            hasLed = false;
            try {
                TimeUnit.MILLISECONDS.sleep(ABSTENTION_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return super.makeLEStrategy();
    }
}
