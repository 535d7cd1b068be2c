/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashSet;
import java.util.Properties;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

final class SeedsTest {
    private final Properties original = (Properties) System.getProperties().clone();

    @BeforeEach
    void selectLongTier() {
        System.setProperty("headrace.tier", "LONG");
        System.clearProperty("headrace.seed");
        System.clearProperty("headrace.seedFactor");
    }

    @AfterEach
    void restoreProperties() {
        System.setProperties(original);
    }

    @Test
    void selectsSeedsByTierAndProperties() {
        long[] ofCommit = Seeds.select(2, 5).toArray();
        assertThat(Seeds.select(2, 5).toArray()).hasSize(5).isEqualTo(ofCommit).doesNotContain(1, 2);
        System.setProperty("headrace.tier", "SOAK");
        assertThat(Seeds.select(2, 5).toArray()).hasSize(50).doesNotContain(ofCommit);
        System.setProperty("headrace.tier", "DEFAULT");
        assertThat(Seeds.select(2, 5)).containsExactly(1L, 2L);
        System.setProperty("headrace.seedFactor", "1.5");
        assertThat(Seeds.select(2, 5)).containsExactly(1L, 2L, 3L);
        System.setProperty("headrace.seed", "77");
        assertThat(Seeds.select(2, 5)).containsExactly(77L);
    }

    @Test
    void runsLimitedNumberOfFurtherSeedsForCoverage() {
        Set<Long> seen = new HashSet<>();
        Seeds seeds = Seeds.run(1, 2, seen::add);

        seeds.assertCoverage(() -> assertThat(seen).hasSizeGreaterThan(6));

        assertThat(seen).hasSize(7);
        assertThatThrownBy(() -> seeds.assertCoverage(() -> assertThat(seen).isEmpty()))
                .isInstanceOf(AssertionError.class);
    }

    @Test
    void reportsUndetectedMutant() {
        Seeds.assertAnyFails(3, seed -> assertThat(seed).isLessThan(3));
        assertThatThrownBy(
                        () -> Seeds.assertAnyFails(2, seed -> assertThat(seed).isLessThan(3)))
                .hasMessageContaining("none of 2 seeds");
    }

    @Test
    void statesCommandThatRepeatsFailure() {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherConfig config = LauncherConfig.builder()
                .enableTestExecutionListenerAutoRegistration(false)
                .build();
        LauncherDiscoveryRequest request = LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(Failing.class))
                .configurationParameter("junit.jupiter.conditions.deactivate", "*")
                .build();

        LauncherFactory.create(config).execute(request, listener);

        String command = "mvn test -pl engine/testkit/runner -am -Dtest='Failing#%s' -Dtest.tier=LONG -Dheadrace.seed="
                + Seeds.select(1, 1).sum();
        assertThat(listener.getSummary().getFailures())
                .extracting(failure ->
                        failure.getException().getMessage().lines().toList().get(1))
                .containsExactlyInAnyOrder(command.formatted("inBody"), command.formatted("asParameter"));
    }

    @Disabled("fails on purpose")
    static final class Failing {
        static LongStream seeds() {
            return Seeds.select(1, 1);
        }

        @Test
        @Seeded
        void inBody() {
            Seeds.run(1, 5, this::asParameter);
        }

        @ParameterizedTest
        @MethodSource("seeds")
        @Seeded
        void asParameter(long seed) {
            assertThat(seed).isNegative();
        }
    }
}
