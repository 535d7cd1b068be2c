/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks documentation links and page sizes. */
final class DocumentationTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final int MAX_README_BYTES = 10 * 1024;
    private static final int MAX_ARCHITECTURE_BYTES = 20 * 1024;
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?://)([^)#\\s]*)(?:#([^)\\s]+))?\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

    @Test
    void hasNoBrokenLinks() throws IOException {
        assertLinksResolve(ROOT, pages());
    }

    @Test
    void packagesDocumentationWithAllLinkTargets(@TempDir Path temporary) throws Exception {
        Path output = temporary.resolve("documentation");
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "packaging/DocumentationPackager.java",
                ROOT.toString(),
                output.toString());
        try (ServerProcess packager = ServerProcess.start(command, temporary, "packager")) {
            assertThat(packager.awaitExit()).as("%s", packager).isZero();
        }
        try (Stream<Path> files = Files.walk(output)) {
            List<Path> pages =
                    files.filter(file -> file.toString().endsWith(".md")).toList();
            assertThat(pages).contains(output.resolve("README.md"), output.resolve("docs/source/benchmarks/README.md"));
            assertLinksResolve(output, pages);
        }
    }

    private static void assertLinksResolve(Path root, List<Path> pages) throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            Matcher link = LINK.matcher(Files.readString(page));
            while (link.find()) {
                Path target = link.group(1).isEmpty()
                        ? page
                        : page.resolveSibling(link.group(1)).normalize();
                boolean exists = target.startsWith(root)
                        && Files.exists(target)
                        && (link.group(2) == null || anchors(target).contains(link.group(2)));
                if (!exists) {
                    broken.add(root.relativize(page) + ": " + link.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    /** The entry pages must stay easy to scan and not grow into manuals. */
    @Test
    void keepsEntryPagesShort() throws IOException {
        assertThat(Files.size(ROOT.resolve("README.md"))).isLessThanOrEqualTo(MAX_README_BYTES);
        assertThat(Files.size(ROOT.resolve("docs/ARCHITECTURE.md"))).isLessThanOrEqualTo(MAX_ARCHITECTURE_BYTES);
    }

    private static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>();
        for (String directory : List.of(
                "",
                "docs",
                "docs/guides",
                "docs/operations",
                "docs/reference",
                "benchmarks",
                "server/compatibility",
                "server/conf",
                "findings")) {
            try (Stream<Path> files = Files.list(ROOT.resolve(directory))) {
                files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
            }
        }
        return pages;
    }

    /** Returns the heading anchors as GitHub generates them. */
    private static List<String> anchors(Path page) throws IOException {
        return HEADING.matcher(Files.readString(page))
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N} _-]", "")
                        .replace(' ', '-'))
                .toList();
    }
}
