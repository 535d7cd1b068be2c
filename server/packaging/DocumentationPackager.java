/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Copies the documentation for the release archives. Linked reports, examples and source files go to {@code docs/source},
 * and the links are adjusted, so that they work offline.
 *
 * <p>Usage: {@code java DocumentationPackager.java PROJECT_ROOT EMPTY_DIRECTORY}
 */
public final class DocumentationPackager {
    /** These keep their paths. */
    private static final List<String> ENTRIES = List.of("README.md", "CHANGELOG.md", "LICENSE", "docs");

    /** Matches the path of a relative link or image, in Markdown or HTML. */
    private static final Pattern LINK =
            Pattern.compile("(?<=\\]\\(|<img src=\"|srcset=\")(?!https?://)[^)#\"\\s]+(?=[)#\"])");

    /** Hidden files and build output would make the archives depend on the state of the working tree. */
    private static final Pattern IGNORED = Pattern.compile("\\..*|target|node_modules");

    private final Path root;
    private final Path output;
    private final Queue<Path> pending = new ArrayDeque<>();

    private DocumentationPackager(Path root, Path output) {
        this.root = root;
        this.output = output;
    }

    public static void main(String[] arguments) throws IOException {
        new DocumentationPackager(Path.of(arguments[0]).toRealPath(), Path.of(arguments[1])).copyAll();
    }

    private void copyAll() throws IOException {
        ENTRIES.forEach(entry -> pending.add(root.resolve(entry)));
        Set<Path> copied = new HashSet<>();
        for (Path file = pending.poll(); file != null; file = pending.poll()) {
            if (copied.add(file)) {
                copy(file);
            }
        }
    }

    private void copy(Path file) throws IOException {
        Path destination = destination(file);
        Files.createDirectories(destination.getParent());
        if (Files.isDirectory(file)) {
            try (Stream<Path> children = Files.list(file)) {
                children.filter(child -> !IGNORED.matcher(child.getFileName().toString()).matches())
                        .forEach(pending::add);
            }
        } else if (file.toString().endsWith(".md")) {
            Matcher links = LINK.matcher(Files.readString(file));
            Files.writeString(destination, links.replaceAll(link -> Matcher.quoteReplacement(follow(file, link.group()))));
        } else {
            Files.copy(file, destination);
        }
    }

    /** Queues the target of a link, and returns the link to its copy. */
    private String follow(Path page, String link) {
        Path target = page.resolveSibling(link).normalize();
        if (!target.startsWith(root) || !Files.exists(target)) {
            throw new IllegalStateException(page + " links to " + link + ", which is not in the project: fix the link");
        }
        pending.add(target);
        return destination(page).getParent().relativize(destination(target)).toString().replace(File.separatorChar, '/');
    }

    private Path destination(Path file) {
        Path relative = root.relativize(file);
        boolean keepsPath = ENTRIES.stream().anyMatch(relative::startsWith);
        return (keepsPath ? output : output.resolve("docs/source")).resolve(relative);
    }
}
