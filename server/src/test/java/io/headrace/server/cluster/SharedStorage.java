/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.jspecify.annotations.Nullable;

/** The long-term storage of a test cluster, with direct access to its files. */
final class SharedStorage implements AutoCloseable {
    enum Type {
        FILES,
        HDFS,
        /** An HDFS directory with an erasure coding policy. */
        HDFS_EC
    }

    private static final String POLICY = "XOR-2-1-1024k";

    private final @Nullable HdfsProcess hdfs;
    private final URI address;
    private final FileSystem files;

    private SharedStorage(@Nullable HdfsProcess hdfs, URI address) throws IOException {
        this.hdfs = hdfs;
        this.address = address;
        Configuration configuration = new Configuration();
        // Hadoop's default would add checksum files.
        configuration.setClass("fs.file.impl", RawLocalFileSystem.class, FileSystem.class);
        files = FileSystem.newInstance(address, configuration);
    }

    static SharedStorage start(Type type, java.nio.file.Path directory) throws Exception {
        return start(type, directory, "127.0.0.1");
    }

    /** @param host the address on which HDFS listens */
    static SharedStorage start(Type type, java.nio.file.Path directory, String host) throws Exception {
        if (type == Type.FILES) {
            return new SharedStorage(null, directory.resolve("tier2").toUri());
        }
        HdfsProcess hdfs = new HdfsProcess(directory.resolve("hdfs"), host);
        try {
            hdfs.run(HdfsProcess.Command.AWAIT_READY);
            SharedStorage storage = new SharedStorage(hdfs, hdfs.address().resolve("headrace"));
            storage.admin().mkdirs(storage.root());
            if (type == Type.HDFS_EC) {
                storage.admin().enableErasureCodingPolicy(POLICY);
                storage.admin().setErasureCodingPolicy(storage.root(), POLICY);
            }
            return storage;
        } catch (Exception | AssertionError e) {
            hdfs.close();
            throw e;
        }
    }

    URI address() {
        return address;
    }

    Path root() {
        return new Path(address);
    }

    HdfsProcess hdfs() {
        return Objects.requireNonNull(hdfs, "this fault needs HDFS");
    }

    DistributedFileSystem admin() {
        return (DistributedFileSystem) files;
    }

    /** Returns the non-empty files that match a glob relative to the root. */
    List<Path> list(String glob) throws IOException {
        return Stream.of(files.globStatus(new Path(root(), glob)))
                .filter(status -> status.isFile() && status.getLen() > 0)
                .map(FileStatus::getPath)
                .toList();
    }

    /** Returns the content of a file, or an empty array if a node has deleted it. */
    byte[] read(Path file) throws IOException {
        try (InputStream in = files.open(file)) {
            return in.readAllBytes();
        } catch (FileNotFoundException e) {
            return new byte[0];
        }
    }

    /**
     * Damages a file by replacing it entirely, so that the HDFS checksums match the corrupt content.
     *
     * @param position selects the affected byte from the content
     */
    void damage(Path file, FileDamage damage, ToIntFunction<byte[]> position) throws IOException {
        byte[] content = read(file);
        if (content.length == 0) {
            return;
        }
        Optional<byte[]> damaged = damage.apply(content, position.applyAsInt(content));
        if (damaged.isEmpty()) {
            files.delete(file, false);
            return;
        }
        Path replacement = new Path(root().getParent(), "replacement");
        try (OutputStream out = files.create(replacement)) {
            out.write(damaged.get());
        }
        if (hdfs == null) {
            assertThat(files.rename(replacement, file)).isTrue();
        } else {
            admin().rename(replacement, file, Options.Rename.OVERWRITE);
        }
    }

    @Override
    public void close() throws IOException {
        if (hdfs != null) {
            hdfs.close();
        }
        files.close();
    }
}
