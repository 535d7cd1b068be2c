/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.HashMap;
import java.util.Map;
import org.apache.bookkeeper.proto.Response;
import org.apache.bookkeeper.proto.StatusCode;
import org.junit.jupiter.api.Test;

final class AcknowledgementRecorderTest {
    @Test
    void recordsHighestAcknowledgedEntryOfEachLedger() {
        Map<Long, Long> lastEntries = new HashMap<>();
        EmbeddedChannel channel = new EmbeddedChannel(new AcknowledgementRecorder(lastEntries));

        channel.writeOutbound(
                response(1, 5, StatusCode.EOK),
                response(1, 4, StatusCode.EOK),
                response(1, 6, StatusCode.EFENCED),
                response(2, 0, StatusCode.EOK),
                response(3, 0, StatusCode.EREADONLY));

        assertThat(lastEntries).isEqualTo(Map.of(1L, 5L, 2L, 0L));
        assertThat(channel.outboundMessages()).hasSize(5);
    }

    private static Response response(long ledger, long entry, StatusCode status) {
        Response response = new Response().setStatus(status);
        response.setAddResponse().setStatus(status).setLedgerId(ledger).setEntryId(entry);
        return response;
    }
}
