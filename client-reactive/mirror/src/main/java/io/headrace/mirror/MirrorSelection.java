/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import java.util.List;

/**
 * Specifies what a mirror copies.
 *
 * @param scopes the scopes, each with all contents that the source can list
 * @param tableSegments the qualified names of further table segments in these scopes
 */
public record MirrorSelection(List<String> scopes, List<String> tableSegments) {
    /** @throws IllegalArgumentException if a scope or table segment cannot be mirrored */
    public MirrorSelection {
        scopes = scopes.stream().distinct().toList();
        tableSegments = List.copyOf(tableSegments);
        if (scopes.contains(Names.SYSTEM_SCOPE)) {
            throw new IllegalArgumentException(
                    "scope " + Names.SYSTEM_SCOPE + " belongs to its server and cannot be mirrored");
        }
        for (String segment : tableSegments) {
            SegmentName name = SegmentName.parse(segment).orElse(null);
            if (name == null || !scopes.contains(name.scope())) {
                throw new IllegalArgumentException(
                        "table segment must have the form SCOPE/NAME/NUMBER and be in one of the scopes " + scopes
                                + ", got " + segment);
            }
        }
    }
}
