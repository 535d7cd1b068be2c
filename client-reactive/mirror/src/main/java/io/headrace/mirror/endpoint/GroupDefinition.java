/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

import io.headrace.client.ReaderGroupConfiguration;
import java.util.UUID;

/**
 * A reader group as the controller knows it. The group's position is in its state stream.
 *
 * @param id distinguishes the group from deleted groups of the same name
 * @param generation the number of times that the group was reset
 */
public record GroupDefinition(ReaderGroupConfiguration settings, UUID id, long generation) {}
