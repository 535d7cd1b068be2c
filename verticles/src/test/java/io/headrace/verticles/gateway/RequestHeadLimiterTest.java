/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RequestHeadLimiterTest {
    private static final String START = "GET / HTTP/1.1\r\nHost: localhost\r\n";
    private static final String LARGE = START + "Padding: " + "x".repeat(7_000) + "\r\n";
    private static final BudgetOwner CLIENT = BudgetOwner.ofAddress("192.0.2.1");

    private final ByteBudget budget = new ByteBudget(40_000);
    private final List<EmbeddedChannel> channels = new ArrayList<>();

    @AfterEach
    void closeChannels() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
        assertThat(budget.inFlight()).isZero();
    }

    private EmbeddedChannel connect(String input) {
        EmbeddedChannel channel = new EmbeddedChannel(new HttpRequestDecoder());
        channels.add(channel);
        RequestHeadLimiter.install(channel, budget);
        send(channel, input);
        return channel;
    }

    private static void send(EmbeddedChannel channel, String input) {
        channel.pipeline().fireChannelRead(Unpooled.copiedBuffer(input, US_ASCII));
    }

    @Test
    void limitsIncompleteHeadsAcrossConnections() {
        assertThat(List.of(connect(LARGE), connect(LARGE), connect(LARGE), connect(START)))
                .extracting(EmbeddedChannel::isOpen)
                .containsExactly(true, true, false, true);
    }

    @Test
    void countsDecodedSizeOfShortHeaders() {
        assertThat(connect(START + "a: b\r\n".repeat(200)).isOpen()).isFalse();
    }

    @Test
    void limitsPipelinedRequests() {
        EmbeddedChannel channel = connect((START + "\r\n").repeat(30));
        assertThat(budget.inFlight()).isPositive();
        for (int i = 0; i < 30; i++) {
            assertThat(RequestHeadLimiter.tryStart(channel, CLIENT)).isTrue();
        }
        assertThat(budget.inFlight()).isZero();
        send(channel, (START + "\r\n").repeat(100));
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void chargesHeadAfterContentButNotContent() {
        EmbeddedChannel channel = connect(START + "Content-Length: 50000\r\n\r\n");
        assertThat(RequestHeadLimiter.tryStart(channel, CLIENT)).isTrue();
        send(channel, "\n".repeat(50_000) + LARGE);
        assertThat(budget.inFlight()).isBetween(7_000L, 14_000L);
    }
}
