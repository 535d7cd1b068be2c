/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.File;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import org.jspecify.annotations.Nullable;

/** A path in a {@link PowerCutFileSystem}, which borrows the syntax of the default file system. */
record PowerCutPath(FileSystem system, Path syntax) implements Path {

    private Path wrap(Path path) {
        return new PowerCutPath(system, path);
    }

    private @Nullable Path wrapNullable(@Nullable Path path) {
        return path == null ? null : wrap(path);
    }

    private static Path unwrap(Path path) {
        return ((PowerCutPath) path).syntax;
    }

    /** Returns a file that cannot exist, so that attempts to change permissions have no effect. */
    @Override
    public File toFile() {
        return new File("\0");
    }

    @Override
    public FileSystem getFileSystem() {
        return system;
    }

    @Override
    public boolean isAbsolute() {
        return syntax.isAbsolute();
    }

    @Override
    public @Nullable Path getRoot() {
        return wrapNullable(syntax.getRoot());
    }

    @Override
    public @Nullable Path getFileName() {
        return wrapNullable(syntax.getFileName());
    }

    @Override
    public @Nullable Path getParent() {
        return wrapNullable(syntax.getParent());
    }

    @Override
    public int getNameCount() {
        return syntax.getNameCount();
    }

    @Override
    public Path getName(int index) {
        return wrap(syntax.getName(index));
    }

    @Override
    public Path resolve(Path other) {
        return wrap(syntax.resolve(unwrap(other)));
    }

    @Override
    public Path relativize(Path other) {
        return wrap(syntax.relativize(unwrap(other)));
    }

    @Override
    public Path toAbsolutePath() {
        return this;
    }

    @Override
    public int compareTo(Path other) {
        return syntax.compareTo(unwrap(other));
    }

    @Override
    public String toString() {
        return syntax.toString();
    }

    @Override
    public Path subpath(int beginIndex, int endIndex) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean startsWith(Path other) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean endsWith(Path other) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Path normalize() {
        throw new UnsupportedOperationException();
    }

    @Override
    public URI toUri() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Path toRealPath(LinkOption... options) {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchKey register(WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers) {
        throw new UnsupportedOperationException();
    }
}
