/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Authentication and authorization: principals, resources and access levels. Only the listeners check access; the
 * layers below them do not.
 *
 * <p>This package contains rules, files and tokens, but no listeners. All types may be used from any thread, and
 * permission checks never block. See {@link io.headrace.security.PasswordVerifier} for how slow password hashing is offloaded.
 */
@NullMarked
package io.headrace.security;

import org.jspecify.annotations.NullMarked;
