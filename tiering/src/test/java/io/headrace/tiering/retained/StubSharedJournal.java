/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.HardLinks;
import io.headrace.tiering.LogRanges;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A journal of unframed files, which overwrites every file that it gets back. Thread-safe. */
final class StubSharedJournal implements SharedJournal {
    private final Path directory;
    private final List<Location> frames = new ArrayList<>();
    private long current = 1;
    private long oldest = 1;
    private int position;
    private boolean canLink = true;

    StubSharedJournal(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
    }

    /** Appends a frame that has {@code gap} other bytes before the data. */
    synchronized void append(int gap, byte[] data, LogRanges origin) throws IOException {
        origin.add(frames.size(), gap, data.length);
        frames.add(new Location(current, position));
        byte[] frame = ByteBuffer.allocate(gap + data.length).put(gap, data).array();
        Files.write(path(current), frame, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        position += frame.length;
    }

    synchronized void roll() {
        current++;
        position = 0;
    }

    /** Releases all files. */
    synchronized void release() throws IOException {
        roll();
        while (oldest < current) {
            Files.deleteIfExists(path(oldest++));
        }
    }

    synchronized void setCanLink(boolean value) {
        canLink = value;
    }

    private Path path(long file) {
        return directory.resolve(Long.toString(file));
    }

    @Override
    public synchronized @Nullable Location locate(String log, long frame) {
        Location location = frames.get((int) frame);
        return contains(location.file()) ? location : null;
    }

    @Override
    public synchronized boolean link(long file, Path link) throws IOException {
        if (!canLink) {
            throw new IOException("Invalid cross-device link");
        }
        if (contains(file)) {
            Files.createLink(link, path(file));
        }
        return contains(file);
    }

    @Override
    public synchronized boolean contains(long file) {
        return file >= oldest;
    }

    @Override
    public boolean recycle(Path file) throws IOException {
        if (HardLinks.isOnlyLink(file) && Files.isWritable(file)) {
            Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
        }
        return false;
    }
}
