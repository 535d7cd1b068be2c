/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.PrimitiveIterator;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assertions;

/**
 * Selects the seeds of deterministic simulations and model tests, which must be annotated with {@link Seeded}.
 *
 * <p>A test states two numbers. The default tier runs the seeds from 1 to {@code fixed}. The long tier runs
 * {@code fresh} seeds that derive from the commit hash, or random ones outside a Git checkout. The soak tier runs ten
 * times as many random seeds. {@code -Dheadrace.seedFactor=X} multiplies each number, and {@code -Dheadrace.seed=N}
 * selects a single seed.
 *
 * <p>Every assertion must therefore hold for any seed. For those that depend on chance, see {@link #assertCoverage},
 * {@link #runFixed} and {@link #assertAnyFails}. An instance belongs to the thread of its test.
 */
public final class Seeds {
    static final String SEED_PROPERTY = "headrace.seed";

    private static final int SOAK_FACTOR = 10;
    private static final int COVERAGE_FACTOR = 20;

    /** {@link java.util.Random} ignores higher bits. */
    private static final long SEED_LIMIT = 1L << 48;

    /** One run of a test, which only its seed determines. */
    @FunctionalInterface
    public interface Scenario {
        void run(long seed) throws Exception;
    }

    private final PrimitiveIterator.OfLong remaining = sequence().iterator();
    private final Scenario scenario;
    private final int fresh;

    private Seeds(Scenario scenario, int fresh) {
        this.scenario = scenario;
        this.fresh = fresh;
    }

    /** Runs the scenario with each seed of the current tier, up to the first failure. */
    public static Seeds run(int fixed, int fresh, Scenario scenario) {
        Seeds seeds = new Seeds(scenario, fresh);
        for (long left = count(fixed, fresh); left > 0; left--) {
            runSeed(seeds.remaining.nextLong(), scenario);
        }
        return seeds;
    }

    /** Returns the seeds of the current tier, for a parameterized test that needs a new instance for each seed. */
    public static LongStream select(int fixed, int fresh) {
        return sequence().limit(count(fixed, fresh));
    }

    /** Runs the seeds from 1 to {@code count} in every tier, for a heuristic whose bound holds only for most seeds. */
    public static void runFixed(int count, Scenario scenario) {
        (isSingleSeed() ? sequence() : LongStream.rangeClosed(1, count)).forEach(seed -> runSeed(seed, scenario));
    }

    /** Asserts that a scenario with a planted bug fails with a seed from 1 to {@code limit}, and returns the failure. */
    public static AssertionError assertAnyFails(int limit, LongConsumer mutant) {
        return Assertions.assertThrows(
                AssertionError.class,
                () -> LongStream.rangeClosed(1, limit).forEach(mutant),
                "none of " + limit + " seeds detected the bug");
    }

    /**
     * Asserts something about all runs together, such as that one of them merged chunks. To rule out bad luck, further
     * seeds run until the assertion holds, up to 20 times as many. Does nothing in the default tier or for a single seed.
     */
    public void assertCoverage(Runnable assertion) {
        if (isSingleSeed() || TestTier.current() == TestTier.DEFAULT) {
            return;
        }
        for (int left = COVERAGE_FACTOR * fresh; left > 0; left--) {
            try {
                assertion.run();
                return;
            } catch (AssertionError notYetCovered) {
                runSeed(remaining.nextLong(), scenario);
            }
        }
        assertion.run();
    }

    private static void runSeed(long seed, Scenario scenario) {
        SeedReporter.setSeed(seed);
        try {
            scenario.run(seed);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError(e);
        }
        SeedReporter.setSeed(null);
    }

    private static boolean isSingleSeed() {
        return System.getProperty(SEED_PROPERTY) != null;
    }

    private static long count(int fixed, int fresh) {
        double factor = Double.parseDouble(System.getProperty("headrace.seedFactor", "1"));
        return isSingleSeed() ? 1 : Math.max(1, Math.round(factor * TestTier.size(fixed, fresh, SOAK_FACTOR * fresh)));
    }

    /** Fresh seeds are scattered, because consecutive ones give {@link java.util.Random} almost the same first value. */
    private static LongStream sequence() {
        if (isSingleSeed()) {
            return LongStream.of(Long.parseLong(System.getProperty(SEED_PROPERTY)));
        }
        return switch (TestTier.current()) {
            case DEFAULT -> LongStream.iterate(1, seed -> seed + 1);
            case LONG -> new SplittableRandom(Commit.HASH).longs(0, SEED_LIMIT);
            case SOAK -> new SplittableRandom().longs(0, SEED_LIMIT);
        };
    }

    /** Runs Git on first use, so that the default tier does not need it. */
    private static final class Commit {
        static final long HASH = readHash();

        private static long readHash() {
            ProcessBuilder git =
                    new ProcessBuilder("git", "rev-parse", "HEAD").redirectError(ProcessBuilder.Redirect.DISCARD);
            try (InputStream output = git.start().getInputStream()) {
                return Long.parseUnsignedLong(new String(output.readNBytes(16), StandardCharsets.US_ASCII), 16);
            } catch (IOException | NumberFormatException noCheckout) {
                return new SplittableRandom().nextLong();
            }
        }
    }
}
