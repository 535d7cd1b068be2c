#!/usr/bin/env bash
# Netty: cancelling a write removes its bytes from the stream.
#
# Expected: an accepted write cannot be withdrawn; cancel() returns false or only stops the wait.
# Actual: before the flush, cancel() returns true and the bytes are dropped, while adjacent writes are sent. After the flush it
#   returns false.
# Impact: a frame's header and body are often written separately and flushed once. Cancelling on timeout can drop one part, so the
#   peer reads the next frame as the remainder.
set -euo pipefail

version=4.2.18.Final
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.*;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.*;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

public class Finding {
    public static void main(String[] args) throws Exception {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        CompletableFuture<String> received = new CompletableFuture<>();
        Channel server = new ServerBootstrap().group(loops).channel(NioServerSocketChannel.class)
                .childHandler(new CollectingHandler(received)).bind("127.0.0.1", 0).sync().channel();
        Channel client = new Bootstrap().group(loops).channel(NioSocketChannel.class)
                .handler(new ChannelInboundHandlerAdapter()).connect(server.localAddress()).sync().channel();

        client.write(bytes("[header 1]"));
        boolean cancelled = client.write(bytes("[body 1]")).cancel(false);
        client.writeAndFlush(bytes("[header 2][body 2]")).sync();
        client.close().sync();

        System.out.println("written:  [header 1][body 1][header 2][body 2]");
        System.out.println("received: " + received.get());
        System.out.println("cancel() of [body 1] returned " + cancelled);
        boolean reproduced = cancelled && received.get().equals("[header 1][header 2][body 2]");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        loops.shutdownGracefully();
        System.exit(reproduced ? 0 : 1);
    }

    static ByteBuf bytes(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
    }

    /** Collects received data until the peer closes the connection. */
    static class CollectingHandler extends SimpleChannelInboundHandler<ByteBuf> {
        final StringBuilder text = new StringBuilder();
        final CompletableFuture<String> whole;

        CollectingHandler(CompletableFuture<String> whole) {
            this.whole = whole;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            text.append(bytes.toString(StandardCharsets.US_ASCII));
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            whole.complete(text.toString());
        }
    }
}
JAVA
echo "Netty $version"
timeout 120 java -Djava.io.tmpdir="$work" -cp 'lib/*' Finding.java
