/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/** An example order service. Its HTTP handlers, writer and consumer all run on the verticle's event loop. */
package example;
