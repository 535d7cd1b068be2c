/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.TestExecutionResult.successful;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.support.descriptor.AbstractTestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestIdentifier;

final class ReportersTest {
    private final TestIdentifier first = testClass("FirstTest");
    private final TestIdentifier second = testClass("SecondTest");

    @Test
    void dumpsThreadsOfWaitingTest() throws Exception {
        CompletableFuture<String> dump = new CompletableFuture<>();
        HangReporter reporter = new HangReporter(10, dump::complete);
        reporter.executionStarted(first);
        try {
            assertThat(dump.get(HANG_SECONDS, TimeUnit.SECONDS)).contains("FirstTest", "dumpsThreadsOfWaitingTest");
        } finally {
            reporter.executionFinished(first, successful());
        }
    }

    @Test
    void dividesCpuTimeAmongConcurrentClasses(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("times");
        TimeReporter reporter = new TimeReporter(
                file.toString(), DoubleStream.of(100, 101, 111, 113).iterator()::nextDouble);
        reporter.executionStarted(first);
        reporter.executionStarted(second);
        reporter.executionFinished(first, successful());
        reporter.executionFinished(second, successful());

        assertThat(Files.readString(file)).matches(" +6\\.0 +\\S+ +FirstTest\\R +7\\.0 +\\S+ +SecondTest\\R");
    }

    private static TestIdentifier testClass(String name) {
        return TestIdentifier.from(
                new AbstractTestDescriptor(UniqueId.root("class", name), name, ClassSource.from(name)) {
                    @Override
                    public Type getType() {
                        return Type.CONTAINER;
                    }
                });
    }
}
