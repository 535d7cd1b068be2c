/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.text.CommandException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.GZIPInputStream;

/** Reads the Wikipedia edits that the server's JAR contains for the demo and for benchmarks. */
public final class WikipediaSample {
    private static final String RESOURCE = "/wikipedia/wikiticker-2015-09-12-sampled.json.gz";

    private WikipediaSample() {}

    /**
     * Returns about 40,000 JSON objects (17 MB) in chronological order.
     *
     * @throws CommandException if the sample is missing or unreadable
     */
    public static List<String> lines() {
        InputStream data = WikipediaSample.class.getResourceAsStream(RESOURCE);
        if (data == null) {
            throw CommandException.failed(RESOURCE + " is not on the class path; rebuild or reinstall Headrace");
        }
        try (data;
                BufferedReader lines =
                        new BufferedReader(new InputStreamReader(new GZIPInputStream(data), StandardCharsets.UTF_8))) {
            return lines.lines().toList();
        } catch (IOException e) {
            throw CommandException.failed("cannot read the Wikipedia edits: " + e.getMessage());
        }
    }
}
