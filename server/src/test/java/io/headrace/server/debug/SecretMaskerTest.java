/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SecretMaskerTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            s3://me:hunter2@bucket/prefix?region=eu-west-1   | s3://***@bucket/prefix?region=eu-west-1
            s3://bucket/p?secretKey=hunter2&region=eu-west-1 | s3://bucket/p?secretKey=***&region=eu-west-1
            -Djavax.net.ssl.keyStorePassword=hunter2         | -Djavax.net.ssl.keyStorePassword=***
            s3://me:hunt@er2@bucket/prefix                   | s3://***@bucket/prefix
            -Dstore.password=hunt&er,2 -Xmx512m              | -Dstore.password=*** -Xmx512m
            {"password" : "hunter 2", "port" : 1}            | {"password" : ***, "port" : 1}
            Authorization: Bearer hunter2                    | Authorization: ***
            cannot use the token = 'hunter2': it is old      | cannot use the token = ***: it is old
            file:///mnt/archive                              | file:///mnt/archive
            -Xmx512m                                         | -Xmx512m
            """)
    void masksLikelySecrets(String text, String expected) {
        assertThat(SecretMasker.mask(text)).isEqualTo(expected);
    }

    @Test
    void masksValuesInEscapedQuotes() {
        assertThat(SecretMasker.mask("{\"formattedMessage\":\"token=\\\"hunter 2\\\" is old\",\"throwable\":null}"))
                .isEqualTo("{\"formattedMessage\":\"token=*** is old\",\"throwable\":null}");
        assertThat(SecretMasker.mask("{\"formattedMessage\":\"{\\\"token\\\":\\\"hunter 2\\\"}\"}"))
                .isEqualTo("{\"formattedMessage\":\"{\\\"token\\\":***}\"}");
    }

    @Test
    void masksValuesOfSensitiveNames() {
        assertThat(SecretMasker.mask("tls-key", "/etc/key.pem")).isEqualTo("***");
        assertThat(SecretMasker.mask("HEADRACE_TOKEN", "hunter2")).isEqualTo("***");
        assertThat(SecretMasker.mask("tls-key", "")).isEmpty();
        assertThat(SecretMasker.mask("http-port", "10081")).isEqualTo("10081");
    }
}
