/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Authentication and authorization: principals, resources and access levels. Only the listeners check access; the
 * layers below them do not.
 *
 * <p>Each listener translates a request to an {@link io.headrace.security.Action}: an
 * {@link io.headrace.security.Operation} and its resources. {@link io.headrace.security.Authorizer} decides and audits,
 * so an operation requires the same permissions on every protocol. A new kind of credential needs only a
 * {@link io.headrace.security.Principal}.
 *
 * <p>This package contains rules, files and tokens, but no listeners. All types may be used from any thread, and
 * permission checks never block. See {@link io.headrace.security.PasswordVerifier} for how slow password hashing is offloaded.
 */
@NullMarked
package io.headrace.security;

import org.jspecify.annotations.NullMarked;
