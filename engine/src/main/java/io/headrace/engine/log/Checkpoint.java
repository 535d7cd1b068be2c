/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

/**
 * A partition's state at a given log position, stored outside the log.
 *
 * @param location an opaque location within the {@link CheckpointStore}
 * @param frame the last frame included in the checkpoint
 */
public record Checkpoint(String location, long frame) {}
