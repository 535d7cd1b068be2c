/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.demo;

import io.headrace.server.cli.WikipediaSample;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * The demo data set: Wikipedia edits in all languages from one day in 2015, as published on Wikipedia's public
 * channels. The sample comes from Apache Druid; see the NOTICE beside it. It contains about 40,000 JSON objects in
 * chronological order and is realistically skewed: one of about 50 wikis accounts for a third of the edits.
 */
final class WikipediaEdits {

    /**
     * A single edit.
     *
     * @param wiki the wiki name, such as {@code en.wikipedia}, used as the routing key
     * @param time the UTC timestamp, such as {@code 2015-09-12T00:46:58.771Z}
     * @param added the number of bytes added to the page, or 0
     * @param deleted the number of bytes removed from the page, or 0
     * @param json the original event
     */
    record Edit(String wiki, String time, String page, boolean robot, long added, long deleted, String json) {
        /** @throws IllegalArgumentException if the JSON is not a valid edit */
        static Edit parse(String json) {
            try {
                JsonObject edit = new JsonObject(json);
                return new Edit(
                        edit.getString("channel").replaceFirst("^#", ""),
                        edit.getString("time"),
                        edit.getString("page"),
                        edit.getBoolean("isRobot"),
                        edit.getLong("added"),
                        edit.getLong("deleted"),
                        json);
            } catch (DecodeException | ClassCastException | NullPointerException e) {
                throw new IllegalArgumentException("invalid edit: " + json, e);
            }
        }
    }

    private WikipediaEdits() {}

    /** Returns all edits in chronological order. */
    static List<Edit> all() {
        return WikipediaSample.lines().stream().map(Edit::parse).toList();
    }
}
