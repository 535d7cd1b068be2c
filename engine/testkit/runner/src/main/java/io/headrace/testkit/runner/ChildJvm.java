/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.runner;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Gives the JVMs that tests start the options with which Maven reduces the CPU time of the test's own JVM. */
public final class ChildJvm {
    /** The options, separated by spaces. They are empty outside Maven. */
    public static final String OPTIONS = System.getProperty("headrace.compilers", "");

    private ChildJvm() {}

    /** Returns a mutable command that starts this JVM's {@code java} with the options and the arguments. */
    public static List<String> command(String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        Arrays.stream(OPTIONS.split(" ")).filter(option -> !option.isEmpty()).forEach(command::add);
        command.addAll(List.of(arguments));
        return command;
    }
}
