/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.security.Principal;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

final class ConnectionLimiterTest {
    private static final int LIMIT = 80;
    private static final BudgetOwner ANN = new BudgetOwner("user:site", "ann");
    private static final BudgetOwner BOB = new BudgetOwner("user:site", "bob");
    private static final BudgetOwner OTHER = BudgetOwner.ofAccount("user:other");

    private final ConnectionLimiter limiter = new ConnectionLimiter("test", LIMIT);

    private EmbeddedChannel connect(String address) {
        EmbeddedChannel channel = new EmbeddedChannel();
        ConnectionOwner.set(channel, BudgetOwner.ofAddress(address));
        limiter.register(channel);
        return channel;
    }

    /** Tries to fill the listener, and returns the admitted connections. */
    private List<EmbeddedChannel> fill(IntFunction<BudgetOwner> owners) {
        List<EmbeddedChannel> admitted = new ArrayList<>();
        for (int i = 0; i < LIMIT; i++) {
            EmbeddedChannel channel = connect("192.0.2.1");
            if (ConnectionLimiter.admit(channel, owners.apply(i)).isEmpty()) {
                admitted.add(channel);
            } else {
                channel.close();
            }
        }
        return admitted;
    }

    private static long countOpen(List<EmbeddedChannel> channels) {
        channels.forEach(EmbeddedChannel::runPendingTasks);
        return channels.stream().filter(EmbeddedChannel::isOpen).count();
    }

    private static BudgetOwner visitor(int number) {
        return new BudgetOwner("user:site", "visitor" + number);
    }

    @Test
    void letsOneOwnerUseWholeLimitUntilAnotherNeedsIt() {
        List<EmbeddedChannel> ann = fill(i -> ANN);
        assertThat(countOpen(ann)).isEqualTo(LIMIT);
        List<EmbeddedChannel> bob = fill(i -> BOB);
        assertThat(fill(i -> ANN)).isEmpty();
        assertThat(countOpen(ann)).isEqualTo(countOpen(bob)).isEqualTo(LIMIT / 2);
        ann.forEach(EmbeddedChannel::close);
        bob.forEach(EmbeddedChannel::close);
        assertThat(limiter.openConnections()).isZero();
    }

    @Test
    void rejectsNewcomerAmongEqualOwners() {
        List<EmbeddedChannel> visitors = fill(i -> visitor(i));
        assertThat(ConnectionLimiter.admit(connect("192.0.2.2"), BOB)).contains("limit of 80 connections", "retry");
        assertThat(countOpen(visitors)).isEqualTo(LIMIT);
    }

    @Test
    void admitsAccountBesideManySubjectsOfAnother() {
        fill(i -> visitor(i));
        List<EmbeddedChannel> other = fill(i -> OTHER);
        assertThat(fill(i -> visitor(LIMIT + i))).isEmpty();
        assertThat(countOpen(other)).isEqualTo(LIMIT / 8);
    }

    @Test
    void closesSilentConnectionsOfLargestNetworkOnly() {
        List<EmbeddedChannel> others = fill(i -> ANN);
        others.add(connect("2001:db8:0:1::1"));
        List<EmbeddedChannel> silent = new ArrayList<>();
        for (int i = 0; i < 3 * ConnectionLimiter.RESERVE; i++) {
            silent.add(connect("2001:db8::" + i));
        }
        assertThat(countOpen(others)).isEqualTo(LIMIT + 1);
        assertThat(countOpen(silent)).isEqualTo(ConnectionLimiter.RESERVE - 1);
        assertThat(silent.get(silent.size() - 1).isOpen()).isTrue();
    }

    @Test
    void neverRejectsOrClosesInternalConnections() {
        fill(i -> visitor(i));
        List<EmbeddedChannel> internal = fill(i -> BudgetOwner.ofAccount(Principal.NODE));
        fill(i -> OTHER);
        assertThat(countOpen(internal)).isEqualTo(LIMIT);
    }

    @Test
    void chargesProxyConnectionToItsLatestClient() {
        List<EmbeddedChannel> shared = fill(i -> ANN);
        limiter.reuse(shared.get(0), "192.0.2.2");
        assertThat(ConnectionLimiter.admit(shared.get(0), BOB)).isEmpty();
        fill(i -> OTHER);
        assertThat(countOpen(shared.subList(0, 1))).isOne();
    }
}
