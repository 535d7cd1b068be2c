/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jwt.JWTParser;
import io.headrace.security.StoreToken.Verdict;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

final class StoreTokenManagerTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final Map<Resource, Level> READ = Map.of(Resource.stream("s", "t"), Level.READ);

    private final Map<String, Grants> grants = new HashMap<>();
    private SigningKeys keys = keys("k".repeat(64));
    private final StoreTokenManager tokens =
            new StoreTokenManager(() -> keys, Duration.ofMinutes(10), Level.READ, (id, rules) -> principal(id));

    private static SigningKeys keys(String... lines) {
        try {
            return SigningKeys.parse(String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private Principal principal(String id) {
        return new Principal() {
            @Override
            public String id() {
                return id;
            }

            @Override
            public Level levelOf(Resource resource) {
                return grants.getOrDefault(id, Grants.NONE).levelOf(resource);
            }
        };
    }

    @Test
    void allowsOnlySegmentsOfGrantedStream() throws Exception {
        grants.put("user:anna", Grants.ALL);
        StoreToken token = tokens.parse(tokens.issue(principal("user:anna"), READ, NOW));
        assertThat(token.check("s/t/0.#epoch.0", Level.READ, NOW)).isEqualTo(Verdict.ALLOWED);
        assertThat(token.check("s/t", Level.READ, NOW)).isEqualTo(Verdict.ALLOWED);
        assertThat(token.check("s/t/0.#epoch.0", Level.READ_UPDATE, NOW)).isEqualTo(Verdict.DENIED);
        assertThat(token.check("s/tt/0.#epoch.0", Level.READ, NOW)).isEqualTo(Verdict.DENIED);
        assertThat(token.check("s/t_kvtable/0.#epoch.0", Level.READ, NOW)).isEqualTo(Verdict.DENIED);
        assertThat(token.checkCluster(NOW)).isEqualTo(Verdict.DENIED);
    }

    @Test
    void requiresRenewalAfterExpiryOrRevocation() throws Exception {
        grants.put("user:anna", Grants.ALL);
        StoreToken token = tokens.parse(tokens.issue(principal("user:anna"), READ, NOW));
        assertThat(token.check("s/t/0", Level.READ, NOW + 600_000)).isEqualTo(Verdict.ALLOWED);
        assertThat(token.check("s/t/0", Level.READ, NOW + 610_000)).isEqualTo(Verdict.RENEW);
        grants.remove("user:anna");
        assertThat(token.check("s/t/0", Level.READ, NOW)).isEqualTo(Verdict.RENEW);
    }

    /** Readers must not need more than READ on the group. */
    @Test
    void allowsGroupReadersToWriteGroupState() throws Exception {
        grants.put("user:anna", Grants.parse("prn::/scope:s/reader-group:g,READ", new ArrayList<>()));
        StoreToken token = tokens.parse(
                tokens.issue(principal("user:anna"), Map.of(Resource.stream("s", "_RGg"), Level.READ_UPDATE), NOW));
        assertThat(token.check("s/_RGg/0.#epoch.0", Level.READ_UPDATE, NOW)).isEqualTo(Verdict.ALLOWED);
    }

    /** Clients decode tokens with the standard Base64 alphabet, not the URL-safe one. */
    @Test
    void issuesDecodableTokenForAnyUsername() throws Exception {
        for (String name : List.of("anna", "a>b?c~d", "\u00fc\u6771\u4eac \u007f\u0001%", "\ud83d\ude00")) {
            String id = "user:" + name;
            grants.put(id, Grants.ALL);
            String token = tokens.issue(principal(id), READ, NOW);
            String payload = token.split("\\.", -1)[1];
            assertThat(payload).doesNotContain("-", "_");
            assertThat(new String(Base64.getDecoder().decode(payload), StandardCharsets.US_ASCII))
                    .containsPattern("\"exp\":" + (NOW / 1000 + 600) + "[,}]");
            assertThat(tokens.parse(token).check("s/t/0", Level.READ, NOW)).isEqualTo(Verdict.ALLOWED);
        }
    }

    @Test
    void acceptsPreviousKeyUntilRemoved() throws Exception {
        grants.put("user:anna", Grants.ALL);
        String token = tokens.issue(principal("user:anna"), READ, NOW);
        keys = keys("l".repeat(64), "k".repeat(64));
        assertThat(tokens.parse(token).check("s/t/0", Level.READ, NOW)).isEqualTo(Verdict.ALLOWED);
        keys = keys("l".repeat(64));
        assertThatThrownBy(() -> tokens.parse(token))
                .asInstanceOf(InstanceOfAssertFactories.type(InvalidTokenException.class))
                .returns(true, InvalidTokenException::isRenewable);
    }

    @Test
    void rejectsInvalidTokens() throws Exception {
        String token = tokens.issue(principal("user:anna"), READ, NOW);
        String unsigned = Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString("{\"alg\":\"none\"}".getBytes(StandardCharsets.UTF_8))
                + "." + JWTParser.parse(token).getParsedParts()[1] + ".";
        String nodeToken = tokens.issueForNode(NOW);
        for (String wrong : List.of("", "x", "a.b.c", token.substring(1), token + "x", unsigned, nodeToken)) {
            assertThatThrownBy(() -> tokens.parse(wrong)).isInstanceOf(InvalidTokenException.class);
        }
        assertThatThrownBy(() -> tokens.nodeTokenExpiry(token)).isInstanceOf(InvalidTokenException.class);
        assertThat(tokens.nodeTokenExpiry(nodeToken)).isGreaterThan(NOW);
    }
}
