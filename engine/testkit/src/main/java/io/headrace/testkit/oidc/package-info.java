/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * An OpenID provider for tests. It serves its keys on its own thread and depends only on the JDK.
 */
@NullMarked
package io.headrace.testkit.oidc;

import org.jspecify.annotations.NullMarked;
