/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import java.util.Objects;

/** Provides the build version. */
public final class Version {

    private Version() {}

    /** Returns the version from the JAR manifest, or {@code development} when running from class files. */
    public static String current() {
        return Objects.requireNonNullElse(Version.class.getPackage().getImplementationVersion(), "development");
    }
}
