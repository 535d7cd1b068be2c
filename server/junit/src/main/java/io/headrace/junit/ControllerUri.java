/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Marks a {@link java.net.URI} parameter that receives the embedded server's controller address. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface ControllerUri {}
