/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ordered grants of a principal. As in Pravega 0.13, the first matching grant wins rather than the highest, so a
 * narrow grant overrides a broader one that follows it.
 */
public record Grants(List<Grant> grants) {
    /** No permissions. */
    public static final Grants NONE = new Grants(List.of());

    /** All permissions. */
    public static final Grants ALL = new Grants(List.of(new Grant("prn::*", Level.READ_UPDATE)));

    private static final String PREFIX = "prn::";

    public Grants {
        grants = List.copyOf(grants);
    }

    /** Returns the level granted on a resource. */
    public Level levelOf(Resource resource) {
        for (Grant grant : grants) {
            if (grant.appliesTo(resource)) {
                return grant.level();
            }
        }
        return Level.NONE;
    }

    /**
     * Parses grants in accounts file syntax: {@code pattern,LEVEL;pattern,LEVEL}. Ignores empty entries and whitespace
     * around patterns and levels.
     *
     * @param errors receives an error message for each invalid entry
     */
    static Grants parse(String text, List<String> errors) {
        List<Grant> grants = new ArrayList<>();
        for (String entry : text.split(";", -1)) {
            if (!entry.isBlank()) {
                int comma = entry.lastIndexOf(',');
                String pattern = (comma < 0 ? entry : entry.substring(0, comma)).strip();
                Level level =
                        comma < 0 ? null : parseLevel(entry.substring(comma + 1).strip());
                if (level == null) {
                    errors.add(
                            "\"" + entry.strip()
                                    + "\" has no valid level; append ,READ or ,APPEND or ,READ_APPEND or ,READ_UPDATE to the resource");
                } else if (!pattern.startsWith(PREFIX)) {
                    errors.add("\"" + entry.strip() + "\" has an invalid resource; resource names must start with "
                            + PREFIX);
                } else if (!isFallbackOfLast(grants, new Grant(pattern, level))) {
                    grants.add(new Grant(pattern, level));
                }
            }
        }
        return new Grants(grants);
    }

    /** Version 0.4.0 stores a second grant after each one that includes appending. It never applies. */
    private static boolean isFallbackOfLast(List<Grant> grants, Grant next) {
        Grant last = grants.isEmpty() ? next : grants.get(grants.size() - 1);
        return !last.equals(next) && last.fallback().equals(next);
    }

    private static @Nullable Level parseLevel(String text) {
        for (Level level : Level.values()) {
            if (level.name().equals(text)) {
                return level;
            }
        }
        return null;
    }

    /** Returns these grants in accounts file syntax. */
    @Override
    public String toString() {
        return String.join(";", grants.stream().map(Grant::toString).toList());
    }
}
