/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientAddressResolverTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            192.0.2.9 | 192.0.2.1                      | 192.0.2.9
            10.0.0.1  | ''                             | 10.0.0.1
            10.0.0.1  | 192.0.2.7, 192.0.2.1           | 192.0.2.1
            10.0.0.1  | 192.0.2.7, 192.0.2.1, 10.0.0.2 | 192.0.2.1
            10.0.0.1  | 192.0.2.7, localhost           | 10.0.0.1
            10.0.0.1  | 192.0.2.7,                     | 10.0.0.1
            10.0.0.1  | 192.0.2.1:4711                 | 192.0.2.1
            10.0.0.1  | ::ffff:192.0.2.1               | 192.0.2.1
            10.0.0.1  | 192.0.2.7, 2001:db8::1         | 2001:db8:0:0:0:0:0:1
            10.0.0.1  | [2001:db8::1]:4711             | 2001:db8:0:0:0:0:0:1
            """)
    void believesOnlyTrustedProxies(String peer, String header, String client) throws Exception {
        var resolver =
                new ClientAddressResolver(List.of(new IpSubnetFilterRule("10.0.0.0", 24, IpFilterRuleType.ACCEPT)));
        assertThat(resolver.resolve(InetAddress.getByName(peer), header)).isEqualTo(client);
    }
}
