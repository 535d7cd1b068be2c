/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.embedded.EmbeddedChannel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class UnsentBytesTest {
    private final List<EmbeddedChannel> peers = new ArrayList<>();
    private long nanos;

    /** Creates a connection whose clock is advanced manually. */
    private EmbeddedChannel peer() {
        EmbeddedChannel peer = new EmbeddedChannel();
        peer.freezeTime();
        peers.add(peer);
        return peer;
    }

    private UnsentBytes unsent(long limit) {
        return new UnsentBytes(new ByteBudget(limit), () -> nanos);
    }

    private void pass(long seconds) {
        nanos += TimeUnit.SECONDS.toNanos(seconds);
        for (EmbeddedChannel peer : peers) {
            peer.advanceTimeBy(seconds, TimeUnit.SECONDS);
            peer.runScheduledPendingTasks();
        }
    }

    /** Simulates a stalled write, which completes when the connection closes. */
    private static Promise<Void> write(EmbeddedChannel peer) {
        Promise<Void> taken = Promise.promise();
        peer.closeFuture().addListener(closed -> taken.tryComplete());
        return taken;
    }

    /** Sends data that the peer never reads. */
    private static Future<Void> send(UnsentBytes unsent, EmbeddedChannel peer, long room, long length) {
        return unsent.send(
                peer, room, reservation -> reservation.sent(length, write(peer).future()));
    }

    @Test
    void whoDoesNotTakeWhatOthersWaitForLosesItsConnection() {
        UnsentBytes unsent = unsent(100);
        EmbeddedChannel peer = peer();
        Future<Void> sent = send(unsent, peer, 100, 100);
        pass(3_600);
        assertThat(peer.isOpen()).isTrue();
        List<String> granted = new ArrayList<>();
        var unused = unsent.send(peer(), 100, reservation -> {
            granted.add("a");
            return Future.succeededFuture();
        });
        assertThat(granted).isEmpty();
        pass(1);
        assertThat(peer.isOpen()).isFalse();
        assertThat(sent.isComplete()).isTrue();
        assertThat(granted).containsExactly("a");
    }

    @Test
    void whoWaitsForItselfKeepsItsConnection() {
        UnsentBytes unsent = unsent(100);
        EmbeddedChannel peer = peer();
        Future<Void> first = send(unsent, peer, 100, 100);
        Future<Void> second = send(unsent, peer, 100, 100);
        pass(3_600);
        assertThat(peer.isOpen()).isTrue();
        var unused = send(unsent, peer(), 100, 100);
        pass(1);
        assertThat(peer.isOpen()).isFalse();
        assertThat(List.of(first, second)).allMatch(Future::isComplete);
    }

    @Test
    void whatIsLongMayTakeLonger() {
        int length = 32 << 20;
        UnsentBytes unsent = unsent(length);
        EmbeddedChannel peer = peer();
        var unused = send(unsent, peer, length, length);
        unused = send(unsent, peer(), 1, 1);
        pass(30);
        assertThat(peer.isOpen()).isTrue();
        pass(10);
        assertThat(peer.isOpen()).isFalse();
    }

    @Test
    void whoIsSentLittleNeedsLittle() {
        UnsentBytes unsent = unsent(100);
        var unused = send(unsent, peer(), 100, 10);
        List<String> granted = new ArrayList<>();
        for (String name : List.of("a", "b")) {
            unused = unsent.send(peer(), 90, reservation -> {
                granted.add(name);
                return Promise.<Void>promise().future();
            });
        }
        assertThat(granted).containsExactly("a");
    }

    @Test
    void aboveTheLimitTheSlowestPeerLosesItsConnection() {
        UnsentBytes unsent = unsent(100);
        EmbeddedChannel slow = peer();
        EmbeddedChannel quick = peer();
        EmbeddedChannel other = peer();
        peers.forEach(unsent::watch);
        var unused = UnsentBytes.count(slow, 60, write(slow).future());
        Promise<Void> first = write(quick);
        unused = UnsentBytes.count(quick, 20, first.future());
        unused = UnsentBytes.count(quick, 20, write(quick).future());
        pass(4);
        first.complete();
        unused = UnsentBytes.count(other, 20, write(other).future());
        pass(3_600);
        assertThat(peers).as("peers stay connected within the limit").allMatch(EmbeddedChannel::isOpen);
        unused = UnsentBytes.count(other, 1, write(other).future());
        assertThat(List.of(slow.isOpen(), quick.isOpen(), other.isOpen())).containsExactly(false, true, true);
    }

    @Test
    void theMoreThereIsTheSoonerAConnectionIsClosed() {
        UnsentBytes unsent = unsent(100);
        EmbeddedChannel slow = peer();
        EmbeddedChannel other = peer();
        peers.forEach(unsent::watch);
        var unused = UnsentBytes.count(slow, 100, write(slow).future());
        pass(2);
        unused = UnsentBytes.count(other, 50, write(other).future());
        assertThat(slow.isOpen()).isTrue();
        unused = UnsentBytes.count(other, 150, write(other).future());
        assertThat(slow.isOpen()).isFalse();
        assertThat(other.isOpen()).isTrue();
    }
}
