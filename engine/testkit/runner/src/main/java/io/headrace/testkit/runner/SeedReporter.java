/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/** Adds the command that repeats the failing seed to the failure of a {@link Seeded} test or of its teardown. */
final class SeedReporter
        implements BeforeEachCallback,
                InvocationInterceptor,
                TestExecutionExceptionHandler,
                LifecycleMethodExecutionExceptionHandler {
    private static final ThreadLocal<@Nullable Long> SEED = new ThreadLocal<>();

    /** Sets the seed that this thread is running, or null between seeds. */
    static void setSeed(@Nullable Long seed) {
        SEED.set(seed);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        SEED.remove();
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        if (call.getArguments().get(0) instanceof Long seed) {
            setSeed(seed);
        }
        invocation.proceed();
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        Long seed = SEED.get();
        if (seed == null) {
            throw failure;
        }
        String test = context.getRequiredTestClass().getSimpleName() + "#"
                + context.getRequiredTestMethod().getName();
        // Integration tests need the packaged server and a profile.
        String goal = test.contains("IT#")
                ? "verify -Psoak -pl %s -am -Dtest=None -Dit.test='%s'".formatted(module(), test)
                : "test -pl %s -am -Dtest='%s'".formatted(module(), test);
        String command = "mvn %s -Dtest.tier=%s -D%s=%s".formatted(goal, TestTier.current(), Seeds.SEED_PROPERTY, seed);
        throw new AssertionError("seed " + seed + " failed; repeat it with\n" + command + "\n" + failure, failure);
    }

    @Override
    public void handleAfterEachMethodExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        handleTestExecutionException(context, failure);
    }

    /** Maven runs tests in the directory of their module. */
    private static Path module() {
        Path directory = Path.of("").toAbsolutePath();
        for (Path root = directory.getParent(); root != null; root = root.getParent()) {
            if (Files.isDirectory(root.resolve(".mvn"))) {
                return root.relativize(directory);
            }
        }
        return directory;
    }
}
