/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.net;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.testkit.net.FaultProxy.Direction;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = HANG_SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class FaultProxyTest {
    private ServerSocket target;
    private FaultProxy proxy;
    private Socket client;
    private Socket server;

    @BeforeEach
    void connect() throws IOException {
        target = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        proxy = FaultProxy.to(target.getLocalPort());
        client = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
        server = target.accept();
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        server.close();
        proxy.close();
        target.close();
    }

    @Test
    void holdsDataAndCloseInOneDirectionUntilReleased() throws IOException {
        proxy.hold(Direction.TO_SERVER);
        client.getOutputStream().write(1);
        server.getOutputStream().write(2);
        assertThat(client.getInputStream().read()).isEqualTo(2);
        client.close();
        server.setSoTimeout(100);
        assertThatThrownBy(server.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);

        proxy.release(Direction.TO_SERVER);
        server.setSoTimeout(0);
        assertThat(server.getInputStream().readAllBytes()).containsExactly(1);
    }

    @Test
    void deliversDelayedDataInOrderBeforeClosing() throws IOException {
        Duration latency = Duration.ofMillis(100);
        byte[] data = new byte[100_000];
        new Random(1).nextBytes(data);
        proxy.delay(Direction.TO_CLIENT, latency);
        long start = System.nanoTime();
        server.getOutputStream().write(data);
        server.close();

        assertThat(client.getInputStream().readAllBytes()).isEqualTo(data);
        assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(latency.toNanos());
    }
}
