/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What somebody has been granted. The first grant that is about a resource counts, not the highest, as in Pravega 0.13; so a
 * narrow grant before a wide one makes an exception.
 */
public record Grants(List<Grant> grants) {
    /** No permission at all. */
    public static final Grants NONE = new Grants(List.of());

    /** All permissions. */
    public static final Grants ALL = new Grants(List.of(new Grant("prn::*", Level.READ_UPDATE)));

    private static final String PREFIX = "prn::";

    public Grants {
        grants = List.copyOf(grants);
    }

    /** The level for a resource. */
    public Level levelOf(Resource resource) {
        for (Grant grant : grants) {
            if (grant.isAbout(resource)) {
                return grant.level();
            }
        }
        return Level.NONE;
    }

    /**
     * Reads entries as they stand in an account file: {@code pattern,LEVEL;pattern,LEVEL}, with spaces around pattern and
     * level, and empty entries, ignored.
     *
     * @param mistakes gets a sentence for each entry that grants nothing
     */
    static Grants parse(String text, List<String> mistakes) {
        List<Grant> grants = new ArrayList<>();
        for (String entry : text.split(";", -1)) {
            if (!entry.isBlank()) {
                int comma = entry.lastIndexOf(',');
                String pattern = (comma < 0 ? entry : entry.substring(0, comma)).strip();
                Level level =
                        comma < 0 ? null : level(entry.substring(comma + 1).strip());
                if (level == null) {
                    mistakes.add(
                            "\"" + entry.strip() + "\" has no level: write ,READ or ,READ_UPDATE behind the resource");
                } else if (!pattern.startsWith(PREFIX)) {
                    mistakes.add("\"" + entry.strip() + "\" is about no resource: these begin with " + PREFIX);
                } else {
                    grants.add(new Grant(pattern, level));
                }
            }
        }
        return new Grants(grants);
    }

    private static @Nullable Level level(String text) {
        for (Level level : Level.values()) {
            if (level.name().equals(text)) {
                return level;
            }
        }
        return null;
    }

    /** As in an account file. */
    @Override
    public String toString() {
        return String.join(";", grants.stream().map(Grant::toString).toList());
    }
}
