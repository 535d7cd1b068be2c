/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** Tests with certificates that are made for each of them. */
@NullMarked
package io.headrace.persistence.tls;

import org.jspecify.annotations.NullMarked;
