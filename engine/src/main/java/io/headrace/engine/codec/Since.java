/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The format version (2 or higher) that introduced a record component. When older data is read, the component defaults
 * to null, zero, false or empty.
 *
 * <p>Because records can be nested, all types share one version sequence. A change must use a version higher than any
 * released one.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Since {
    int value();
}
