/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SessionAttributeTest {
    @ParameterizedTest
    @CsvSource({"true, 48525352-0000-2710-0123-456789abcdef", "false, 48525351-0000-2710-0123-456789abcdef"})
    void matchesVector(boolean isRenewal, UUID id) {
        SessionAttribute attribute = new SessionAttribute(isRenewal, 10_000, 0x0123456789abcdefL);

        assertThat(attribute.id()).isEqualTo(id);
        assertThat(SessionAttribute.of(id)).contains(attribute);
    }

    @ParameterizedTest
    @CsvSource({"48525353-0000-2710-0123-456789abcdef", "48525352-ffff-ffff-0123-456789abcdef"})
    void ignoresOtherAttributes(UUID id) {
        assertThat(SessionAttribute.of(id)).isEmpty();
    }
}
