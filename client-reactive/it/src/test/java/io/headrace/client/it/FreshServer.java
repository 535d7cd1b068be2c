/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a {@link ClientTest} that starts with an empty server, because it asserts on exact server-wide counters. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@interface FreshServer {}
