/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;

/** Marks a test that covers one or more conformance cases from {@code cases.tsv}. */
@Test
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@interface Case {
    /** The case IDs, such as {@code ADM-01}. */
    String[] value();

    /** Whether the test requires data to survive a server restart. */
    boolean durable() default false;
}
