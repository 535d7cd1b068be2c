/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ReaderGroupConfiguration;
import java.util.UUID;

/**
 * A reader group's configuration as stored by the controller.
 *
 * @param id the ID of this incarnation of the group
 * @param generation starts at 0 and is incremented by each update; -1 if the group was never registered with the
 *     controller
 */
public record GroupConfig(ReaderGroupConfiguration settings, UUID id, long generation) {}
