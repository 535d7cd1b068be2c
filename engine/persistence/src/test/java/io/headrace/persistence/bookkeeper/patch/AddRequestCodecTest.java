/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Frame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.bookkeeper.proto.AddRequest;
import org.apache.bookkeeper.proto.BookieProtoEncoding;
import org.apache.bookkeeper.proto.OperationType;
import org.apache.bookkeeper.proto.ProtocolVersion;
import org.apache.bookkeeper.proto.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pairs each handler with BookKeeper's own counterpart. */
class AddRequestCodecTest {
    private static final int DIGEST_BYTES = 36;

    @ParameterizedTest
    @ValueSource(
            ints = {
                100,
                AddRequestEncoder.MIN_SHARED_BYTES - 1,
                AddRequestEncoder.MIN_SHARED_BYTES,
                Frame.MAX_BYTES + DIGEST_BYTES
            })
    void encodesRequestThatBookKeeperDecodes(int size) throws Exception {
        ByteBuf body = body(size);
        Request request = request(body, 100);
        request.getAddRequest().setFlag(AddRequest.Flag.RECOVERY_ADD).setWriteFlags(1);
        byte[] expected = request.toByteArray();
        EmbeddedChannel channel = new EmbeddedChannel(new AddRequestEncoder());
        channel.writeOutbound(request);

        ByteBuf packet = channel.readOutbound();
        assertThat(packet.isDirect()).isTrue();
        assertThat(packet.readInt()).isEqualTo(packet.readableBytes());
        Request decoded = (Request) new BookieProtoEncoding.RequestEnDecoderV3().decode(packet);
        assertThat(new Request().copyFrom(decoded).toByteArray()).isEqualTo(expected);
        assertThat(packet.release()).isTrue();
        assertThat(body.release()).isTrue();
    }

    @Test
    void holdsEntryUntilWriteHasFailed() {
        ByteBuf body = body(Frame.MAX_BYTES);
        EmbeddedChannel channel = new EmbeddedChannel(new AddRequestEncoder());
        var written = channel.write(request(body, 0));
        assertThat(body.release()).isFalse();
        channel.finishAndReleaseAll();
        assertThat(written.cause()).isNotNull();
        assertThat(body.refCnt()).isZero();
    }

    @Test
    void sharesPacketUntilBookieReleasesEntry() {
        List<ByteBuf> journal = new ArrayList<>();
        ByteBuf packet =
                decode(0, request -> journal.add(request.getAddRequest().getBodySlice()));
        assertThat(packet.refCnt()).isOne();
        assertThat(ByteBufUtil.getBytes(journal.get(0))).isEqualTo(bytes(Frame.MAX_BYTES));
        journal.get(0).release();
        assertThat(packet.refCnt()).isZero();
    }

    @Test
    void releasesPacketOfRejectedRequest() {
        assertThat(decode(0, request -> {}).refCnt()).isZero();
    }

    @Test
    void copiesEntryThatAnotherThreadWillAdd() {
        List<Request> queue = new ArrayList<>();
        assertThat(decode(100, queue::add).refCnt()).isZero();
        assertThat(queue.get(0).getAddRequest().getBody()).isEqualTo(bytes(Frame.MAX_BYTES));
    }

    /** Passes a request to the bookie, and returns the buffer that it arrived in. */
    private static ByteBuf decode(int priority, Consumer<Request> bookie) {
        ByteBuf packet = Unpooled.wrappedBuffer(request(Unpooled.wrappedBuffer(bytes(Frame.MAX_BYTES)), priority)
                .toByteArray());
        new EmbeddedChannel(new AddRequestDecoder(), new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext context, Object message) {
                        bookie.accept((Request) message);
                    }
                })
                .writeInbound(packet);
        return packet;
    }

    private static Request request(ByteBuf body, int priority) {
        Request request = new Request();
        request.setHeader()
                .setVersion(ProtocolVersion.VERSION_THREE)
                .setOperation(OperationType.ADD_ENTRY)
                .setTxnId(1L << 40)
                .setPriority(priority);
        request.setAddRequest()
                .setLedgerId(7)
                .setEntryId(300)
                .setMasterKey(bytes(20))
                .setBody(body);
        return request;
    }

    private static ByteBuf body(int size) {
        byte[] bytes = bytes(size);
        return Unpooled.wrappedBuffer(
                Unpooled.wrappedBuffer(bytes, 0, DIGEST_BYTES),
                Unpooled.directBuffer().writeBytes(bytes, DIGEST_BYTES, size - DIGEST_BYTES));
    }

    private static byte[] bytes(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }
}
