/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** An open file or directory of a {@link PowerCutDisk}. */
final class PowerCutChannel extends FileChannel {
    private final PowerCutDisk disk;
    private final Path path;
    private final PowerCutDisk.Inode inode;
    private long cursor;

    PowerCutChannel(PowerCutDisk disk, Path path, Set<? extends OpenOption> options) throws IOException {
        this.disk = disk;
        this.path = path;
        this.inode = disk.open(path, options);
    }

    @Override
    public int read(ByteBuffer target, long position) {
        byte[] content = disk.content(inode);
        if (position >= content.length) {
            return -1;
        }
        int count = Math.min(target.remaining(), content.length - (int) position);
        target.put(content, (int) position, count);
        return count;
    }

    @Override
    public int read(ByteBuffer target) {
        int count = read(target, cursor);
        cursor += Math.max(0, count);
        return count;
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
        return cursor >= size()
                ? -1
                : Arrays.stream(targets, offset, offset + length)
                        .mapToLong(target -> Math.max(0, read(target)))
                        .sum();
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        int count = source.remaining();
        disk.write(path, inode, Math.toIntExact(position), source);
        return count;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        int count = write(source, cursor);
        cursor += count;
        return count;
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
        List<ByteBuffer> parts = List.of(sources).subList(offset, offset + length);
        ByteBuffer all = ByteBuffer.allocate(
                parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(all::put);
        return write(all.flip());
    }

    @Override
    public void force(boolean withMetadata) throws IOException {
        disk.sync(path, inode);
    }

    @Override
    public FileChannel position(long position) {
        cursor = position;
        return this;
    }

    @Override
    public long position() {
        return cursor;
    }

    @Override
    public long size() {
        return disk.content(inode).length;
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) {
        return new FileLock(this, position, size, shared) {
            @Override
            public boolean isValid() {
                return true;
            }

            @Override
            public void release() {}
        };
    }

    @Override
    protected void implCloseChannel() {}

    @Override
    public FileChannel truncate(long size) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) {
        throw new UnsupportedOperationException();
    }
}
