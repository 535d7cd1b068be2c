/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The identifier of a command or reply type, record component or enum constant in messages between nodes. It defaults
 * to the Java name. When renaming a released element, put its previous name here, so that nodes of both versions
 * understand each other during a rolling upgrade. Stored data is positional and does not depend on names.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.FIELD, ElementType.METHOD, ElementType.PARAMETER})
public @interface WireName {
    /** Returns the identifier, which must not change once released. */
    String value();
}
