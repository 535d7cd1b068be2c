/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the chunks in a directory tree page by page, ordered by escaped path segments. Each page resumes after the last
 * chunk name of the previous page, so no state is kept between pages.
 */
public final class DirectoryWalker {

    /**
     * A directory entry.
     *
     * @param name an escaped path segment, or the name of an unrelated file
     * @param length the file length
     */
    public record Entry(String name, boolean isDirectory, long length) {}

    /** Reads directories. */
    public interface DirectoryReader {

        /**
         * Returns the next entries of a directory, in {@link String#compareTo} order.
         *
         * @param directory the escaped path segments, relative to the root
         * @param after the exclusive lower bound for names; empty to start at the beginning
         * @param max the maximum number of entries; a shorter result marks the end of the directory
         * @return the entries, or an empty list if the directory does not exist
         */
        List<Entry> entries(List<String> directory, String after, int max) throws IOException;
    }

    /** Keeps the number of reads low if a directory has many entries that are not chunks. */
    private static final int MIN_BATCH_SIZE = 100;

    private static final int MAX_BATCH_SIZE = 1_000;

    private final DirectoryReader directories;
    private final int limit;
    private final List<ChunkInfo> found = new ArrayList<>();

    private DirectoryWalker(DirectoryReader directories, int limit) {
        this.directories = directories;
        this.limit = limit;
    }

    /**
     * Lists one page.
     *
     * @param prefix the escaped path segments
     * @param from the chunk name to resume after, or null for the first page
     */
    public static ChunkPage page(DirectoryReader directories, List<String> prefix, @Nullable String from, int limit)
            throws IOException {
        DirectoryWalker walk = new DirectoryWalker(directories, limit);
        String path = String.join("/", prefix.stream().map(ChunkName::unescape).toList());
        walk.visit(prefix, path.isEmpty() ? "" : path + "/", from == null ? List.of() : cursor(prefix, from));
        boolean more = walk.found.size() > limit;
        List<ChunkInfo> chunks = more ? walk.found.subList(0, limit) : walk.found;
        return new ChunkPage(chunks, more ? chunks.get(limit - 1).chunk() : null);
    }

    private static List<String> cursor(List<String> prefix, String from) {
        List<String> segments = ChunkName.of(from).segments();
        if (segments.size() <= prefix.size()
                || !segments.subList(0, prefix.size()).equals(prefix)) {
            throw new StorageException(
                    Kind.BAD_REQUEST,
                    "invalid listing cursor \"" + from + "\"; use the cursor returned with the previous page");
        }
        return segments.subList(prefix.size(), segments.size());
    }

    /**
     * @param path the unescaped directory path, with a trailing {@code /} unless it is empty
     * @param cursor the relative path segments of the last chunk listed under this directory, or empty if none was
     *     listed
     */
    private void visit(List<String> directory, String path, List<String> cursor) throws IOException {
        String after = "";
        if (!cursor.isEmpty()) {
            after = cursor.get(0);
            if (cursor.size() > 1) {
                visit(
                        child(directory, after),
                        path + ChunkName.unescape(after) + "/",
                        cursor.subList(1, cursor.size()));
            }
        }
        // Each entry may cost a system call, so read no more than a page and the entry that follows it.
        int batchSize = (int) Math.max(MIN_BATCH_SIZE, Math.min(limit + 1L, MAX_BATCH_SIZE));
        boolean more = true;
        while (more && found.size() <= limit) {
            List<Entry> entries = directories.entries(directory, after, batchSize);
            for (Entry entry : entries) {
                if (found.size() <= limit) {
                    add(directory, path, entry);
                    after = entry.name();
                }
            }
            more = entries.size() == batchSize;
        }
    }

    private void add(List<String> directory, String path, Entry entry) throws IOException {
        String segment = ChunkName.unescape(entry.name());
        if (segment.isEmpty()) {
            return;
        }
        if (!entry.isDirectory()) {
            found.add(new ChunkInfo(path + segment, entry.length()));
        } else if (directory.size() + 1 < ChunkName.MAX_SEGMENTS) {
            visit(child(directory, entry.name()), path + segment + "/", List.of());
        }
    }

    private static List<String> child(List<String> directory, String name) {
        List<String> child = new ArrayList<>(directory);
        child.add(name);
        return child;
    }
}
