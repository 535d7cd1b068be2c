/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** A file channel that runs a script before I/O calls, to inject failures. */
class ScriptedChannel extends FileChannel {

    /** A hook that runs before each positional read, positional write and sync. */
    interface Script {
        void before(String call, long bytes) throws IOException;
    }

    private final FileChannel delegate;
    private final Script script;

    ScriptedChannel(FileChannel delegate, Script script) {
        this.delegate = delegate;
        this.script = script;
    }

    @Override
    public int write(ByteBuffer bytes, long position) throws IOException {
        script.before("write", bytes.remaining());
        return delegate.write(bytes, position);
    }

    @Override
    public void force(boolean metadata) throws IOException {
        script.before("force", 0);
        delegate.force(metadata);
    }

    @Override
    public int read(ByteBuffer bytes, long position) throws IOException {
        script.before("read", bytes.remaining());
        return delegate.read(bytes, position);
    }

    @Override
    public long size() throws IOException {
        return delegate.size();
    }

    @Override
    protected void implCloseChannel() throws IOException {
        delegate.close();
    }

    @Override
    public int read(ByteBuffer bytes) throws IOException {
        return delegate.read(bytes);
    }

    @Override
    public long read(ByteBuffer[] bytes, int offset, int length) throws IOException {
        return delegate.read(bytes, offset, length);
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
        return delegate.write(bytes);
    }

    @Override
    public long write(ByteBuffer[] bytes, int offset, int length) throws IOException {
        return delegate.write(bytes, offset, length);
    }

    @Override
    public long position() throws IOException {
        return delegate.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
        delegate.position(position);
        return this;
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        delegate.truncate(size);
        return this;
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return delegate.transferTo(position, count, target);
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        return delegate.transferFrom(source, position, count);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        return delegate.map(mode, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return delegate.lock(position, size, shared);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return delegate.tryLock(position, size, shared);
    }
}
