/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.testkit.leak.LeavesBudgetsInUse;
import io.netty.channel.embedded.EmbeddedChannel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

@LeavesBudgetsInUse("simulated peers never read")
final class UnsentBytesLimiterTest {
    private final List<EmbeddedChannel> peers = new ArrayList<>();
    private long nanos;

    /** Creates a connection whose clock is advanced manually. */
    private EmbeddedChannel peer() {
        EmbeddedChannel peer = new EmbeddedChannel();
        peer.freezeTime();
        peers.add(peer);
        return peer;
    }

    private UnsentBytesLimiter newLimiter(long limit) {
        return new UnsentBytesLimiter(new ByteBudget(limit), () -> nanos);
    }

    private void advanceSeconds(long seconds) {
        nanos += TimeUnit.SECONDS.toNanos(seconds);
        for (EmbeddedChannel peer : peers) {
            peer.advanceTimeBy(seconds, TimeUnit.SECONDS);
            peer.runScheduledPendingTasks();
        }
    }

    /** Simulates a stalled write, which completes when the connection closes. */
    private static Promise<Void> write(EmbeddedChannel peer) {
        Promise<Void> written = Promise.promise();
        peer.closeFuture().addListener(closed -> written.tryComplete());
        return written;
    }

    /** Sends data that the peer never reads. */
    private static Future<Void> send(UnsentBytesLimiter limiter, EmbeddedChannel peer, long capacity, long length) {
        return limiter.send(
                peer,
                capacity,
                reservation -> reservation.trackWrite(length, write(peer).future()));
    }

    @Test
    void evictsStalledPeerWhenOthersAreWaiting() {
        UnsentBytesLimiter limiter = newLimiter(100);
        EmbeddedChannel peer = peer();
        Future<Void> sent = send(limiter, peer, 100, 100);
        advanceSeconds(3_600);
        assertThat(peer.isOpen()).isTrue();
        List<String> granted = new ArrayList<>();
        var unused = limiter.send(peer(), 100, reservation -> {
            granted.add("a");
            return Future.succeededFuture();
        });
        assertThat(granted).isEmpty();
        advanceSeconds(1);
        assertThat(peer.isOpen()).isFalse();
        assertThat(sent.isComplete()).isTrue();
        assertThat(granted).containsExactly("a");
    }

    @Test
    void keepsStalledPeerThatBlocksOnlyItself() {
        UnsentBytesLimiter limiter = newLimiter(100);
        EmbeddedChannel peer = peer();
        Future<Void> first = send(limiter, peer, 100, 100);
        Future<Void> second = send(limiter, peer, 100, 100);
        advanceSeconds(3_600);
        assertThat(peer.isOpen()).isTrue();
        var unused = send(limiter, peer(), 100, 100);
        advanceSeconds(1);
        assertThat(peer.isOpen()).isFalse();
        assertThat(List.of(first, second)).allMatch(Future::isComplete);
    }

    @Test
    void extendsTimeoutForLargeWrites() {
        int length = 32 << 20;
        UnsentBytesLimiter limiter = newLimiter(length);
        EmbeddedChannel peer = peer();
        var unused = send(limiter, peer, length, length);
        unused = send(limiter, peer(), length, 1);
        advanceSeconds(30);
        assertThat(peer.isOpen()).isTrue();
        advanceSeconds(10);
        assertThat(peer.isOpen()).isFalse();
    }

    @Test
    void releasesUnusedReservation() {
        UnsentBytesLimiter limiter = newLimiter(100);
        var unused = send(limiter, peer(), 100, 10);
        List<String> granted = new ArrayList<>();
        for (String name : List.of("a", "b")) {
            unused = limiter.send(peer(), 30, reservation -> {
                granted.add(name);
                return Promise.<Void>promise().future();
            });
        }
        assertThat(granted).containsExactly("a");
    }

    @Test
    void evictsSlowestPeerAboveLimit() {
        UnsentBytesLimiter limiter = newLimiter(100);
        EmbeddedChannel slow = peer();
        EmbeddedChannel quick = peer();
        EmbeddedChannel other = peer();
        peers.forEach(limiter::register);
        var unused = UnsentBytesLimiter.trackWrite(slow, 60, write(slow).future());
        Promise<Void> first = write(quick);
        unused = UnsentBytesLimiter.trackWrite(quick, 20, first.future());
        unused = UnsentBytesLimiter.trackWrite(quick, 20, write(quick).future());
        advanceSeconds(4);
        first.complete();
        unused = UnsentBytesLimiter.trackWrite(other, 20, write(other).future());
        advanceSeconds(3_600);
        assertThat(peers).as("peers stay connected within the limit").allMatch(EmbeddedChannel::isOpen);
        unused = UnsentBytesLimiter.trackWrite(other, 1, write(other).future());
        assertThat(List.of(slow.isOpen(), quick.isOpen(), other.isOpen())).containsExactly(false, true, true);
    }

    @Test
    void shortensTimeoutAsUsageGrows() {
        UnsentBytesLimiter limiter = newLimiter(100);
        EmbeddedChannel slow = peer();
        EmbeddedChannel other = peer();
        peers.forEach(limiter::register);
        var unused = UnsentBytesLimiter.trackWrite(slow, 100, write(slow).future());
        advanceSeconds(2);
        unused = UnsentBytesLimiter.trackWrite(other, 50, write(other).future());
        assertThat(slow.isOpen()).isTrue();
        unused = UnsentBytesLimiter.trackWrite(other, 150, write(other).future());
        assertThat(slow.isOpen()).isFalse();
        assertThat(other.isOpen()).isTrue();
    }

    private EmbeddedChannel peerOf(String subject) {
        EmbeddedChannel peer = peer();
        ConnectionOwner.set(peer, new BudgetOwner("site", subject));
        return peer;
    }

    @Test
    void servesAndKeepsSmallOwnerBesideStalledOne() {
        UnsentBytesLimiter limiter = newLimiter(100);
        EmbeddedChannel slow = peerOf("bob");
        var unused = send(limiter, slow, 5, 5);
        for (int i = 0; i < 100; i++) {
            unused = send(limiter, peerOf("ann"), 10, 10);
        }

        assertThat(limiter.send(peerOf("eve"), 1_000, reservation -> Future.succeededFuture())
                        .isComplete())
                .isTrue();
        advanceSeconds(10);
        assertThat(peers.get(1).isOpen()).isFalse();
        assertThat(slow.isOpen()).isTrue();
    }

    @Test
    void evictsOnlyLargeOwnersAboveLimit() {
        UnsentBytesLimiter limiter = newLimiter(100);
        EmbeddedChannel small = peerOf("bob");
        EmbeddedChannel large = peerOf("ann");
        peers.forEach(limiter::register);
        var unused = UnsentBytesLimiter.trackWrite(small, 10, write(small).future());
        unused = UnsentBytesLimiter.trackWrite(large, 90, write(large).future());
        advanceSeconds(10);
        unused = UnsentBytesLimiter.trackWrite(large, 20, write(large).future());

        assertThat(List.of(small.isOpen(), large.isOpen())).containsExactly(true, false);
    }

    @Test
    void withdrawsRequestOfClosedConnection() {
        UnsentBytesLimiter limiter = newLimiter(100);
        var unused = send(limiter, peer(), 100, 100);
        EmbeddedChannel gone = peer();
        Future<Void> queued = limiter.send(gone, 100, reservation -> Future.failedFuture("must not run"));
        gone.close();

        assertThat(queued.succeeded()).isTrue();
    }
}
