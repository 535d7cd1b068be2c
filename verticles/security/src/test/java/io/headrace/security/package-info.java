/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
@NullMarked
package io.headrace.security;

import org.jspecify.annotations.NullMarked;
