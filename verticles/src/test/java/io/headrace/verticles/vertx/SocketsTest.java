/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.vertx;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class SocketsTest {
    @Test
    void releasesBufferThatIsWrittenToClosedSocket(Vertx vertx) throws Exception {
        ByteBuf bytes = Unpooled.buffer().writeInt(1);
        Promise<Boolean> failed = Promise.promise();
        var server = vertx.createNetServer()
                .connectHandler(socket -> socket.closeHandler(
                        closed -> Sockets.write(socket, bytes).onComplete(write -> failed.complete(write.failed()))))
                .listen(0, "127.0.0.1")
                .await(HANG_SECONDS, TimeUnit.SECONDS);

        new Socket(InetAddress.getLoopbackAddress(), server.actualPort()).close();

        assertThat(failed.future().await(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(bytes.refCnt()).isZero();
        var unused = server.close().await(HANG_SECONDS, TimeUnit.SECONDS);
    }
}
