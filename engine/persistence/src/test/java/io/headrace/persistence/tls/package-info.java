/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** TLS tests. Each test generates its own certificates. */
@NullMarked
package io.headrace.persistence.tls;

import org.jspecify.annotations.NullMarked;
