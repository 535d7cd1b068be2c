/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class GrantsTest {
    private static final Resource SCOPE = Resource.scope("s");
    private static final Resource STREAM = Resource.stream("s", "t");

    /** Columns: root; scope s; a stream, a reader group and a table in s; scope u; a stream in u. */
    @ParameterizedTest
    @CsvSource({
        "prn::*, +++++++",
        "prn::/*, +++++++",
        "prn::/, +------",
        "prn::/scope:s, -+-----",
        "prn::/scope:s/*, --+++--",
        "prn::/scope:s/stream:*, --+----",
        "prn::/scope:*/stream:t, --+---+",
        "prn::/scope:s*, -++++--",
        "prn::/scope:S, -------",
        "prn::/scope:., -------",
    })
    void matchesPatternAgainstEntireName(String pattern, String expected) {
        Grants grants = new Grants(List.of(new Grant(pattern, Level.READ)));
        StringBuilder matched = new StringBuilder();
        for (Resource resource : List.of(
                Resource.ROOT,
                SCOPE,
                STREAM,
                Resource.readerGroup("s", "g"),
                Resource.table("s", "k"),
                Resource.scope("u"),
                Resource.stream("u", "t"))) {
            matched.append(grants.levelOf(resource) == Level.READ ? '+' : '-');
        }
        assertThat(matched).hasToString(expected);
    }

    @Test
    void usesFirstMatchingGrant() {
        Grants grants = Grants.parse("prn::/scope:s/stream:t,READ;prn::*,READ_UPDATE", new ArrayList<>());
        assertThat(grants.levelOf(STREAM)).isEqualTo(Level.READ);
        assertThat(grants.levelOf(SCOPE)).isEqualTo(Level.READ_UPDATE);
    }

    @Test
    void skipsAndReportsInvalidEntries() {
        List<String> errors = new ArrayList<>();
        Grants grants = Grants.parse("*,READ_UPDATE; prn::/ ,read;; prn::/scope:s , READ ;prn::/scope:u", errors);
        assertThat(grants).hasToString("prn::/scope:s,READ");
        assertThat(errors).hasSize(3).last().asString().contains("\"prn::/scope:u\" has no valid level");
    }

    @Test
    void resolvesInternalStreamsToOwningResource() {
        assertThat(Resource.resolveStream("s", "_RGg")).isEqualTo(Resource.readerGroup("s", "g"));
        assertThat(Resource.resolveStream("s", "_MARKt")).isEqualTo(STREAM);
        assertThat(Resource.resolveStream("s", "_other")).isEqualTo(Resource.stream("s", "_other"));
    }

    @Test
    void avoidsExponentialBacktracking() {
        String pattern = "prn::" + "*a".repeat(200) + "b";
        assertThat(new Grant(pattern, Level.READ).appliesTo(new Resource("prn::" + "a".repeat(5_000))))
                .isFalse();
    }
}
