/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class SegmentLabelTest {
    private static final String VECTOR = "0100" + "07" + "03612f30" + "ac02" + "010b" + "0502" + "01"
            + "0000000000000001" + "0000000000000002" + "12";

    private final SegmentLabel label =
            new SegmentLabel(false, 7, "a/0", 300, 300, 310, 5, 7, new TreeMap<>(Map.of(new UUID(1, 2), 9L)));

    private static ByteBuf vector() {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(VECTOR));
    }

    @Test
    void encodesAndDecodesVector() {
        assertThat(ByteBufUtil.hexDump(label.encode())).isEqualTo(VECTOR);
        assertThat(SegmentLabel.decode(vector())).isEqualTo(label);
    }

    @Test
    void rejectsNewerVersion() {
        assertThatThrownBy(() -> SegmentLabel.decode(vector().setByte(0, 2))).hasMessageContaining("newer format");
    }

    @Test
    void decodesOrRejectsMutatedContent() {
        Random random = new Random(1);
        for (int i = 0; i < 5_000; i++) {
            ByteBuf content = vector().setInt(1 + random.nextInt(20), random.nextInt());
            try {
                assertThat(SegmentLabel.decode(content).producers()).hasSizeLessThan(2);
            } catch (LogException e) {
                assertThat(e.kind()).isEqualTo(LogException.Kind.CORRUPT);
            }
        }
    }
}
