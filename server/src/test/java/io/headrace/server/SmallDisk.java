/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A file system of a given size, in memory or in a file. Mounting takes root; without, the test is skipped. */
public final class SmallDisk implements AutoCloseable {
    private static final int MIB = 1 << 20;

    private final Path path;

    /** The file that has the file system; null if that is in memory. */
    private final @Nullable Path image;

    private SmallDisk(Path path, @Nullable Path image) {
        this.path = path;
        this.image = image;
    }

    public static SmallDisk mount(Path path, int mebibytes) throws IOException {
        Files.createDirectories(path);
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", path.toString()),
                "this user may not mount");
        return new SmallDisk(path, null);
    }

    /** Mounts an ext2 in a file: it cannot allocate blocks ahead, and can be {@link #freeze frozen}. */
    static SmallDisk mountExt2(Path path, int mebibytes) throws IOException {
        return mountImage(path, path.resolveSibling(path.getFileName() + ".ext2"), mebibytes, "ext2");
    }

    /** Mounts an ext4 that is thinly provisioned: its disk takes blocks from {@code pool}, and fails when that is full. */
    static SmallDisk mountThin(Path path, SmallDisk pool, int mebibytes) throws IOException {
        return mountImage(path, pool.path.resolve("image"), mebibytes, "ext4");
    }

    private static SmallDisk mountImage(Path path, Path image, int mebibytes, String type) throws IOException {
        Files.createDirectories(path);
        assumeTrue(
                run("truncate", "-s", mebibytes + "M", image.toString())
                        && run("mkfs." + type, "-q", "-F", image.toString())
                        && run("mount", "-o", "loop", image.toString(), path.toString()),
                "this user may not mount, or there is no " + type);
        return new SmallDisk(path, image);
    }

    /** Does what a restart of the machine does: the system forgets what it has in memory, and the file system is repaired. */
    void mountAgain() throws IOException {
        String file = Objects.requireNonNull(image).toString();
        if (!run("umount", path.toString())) {
            throw new IOException("cannot unmount " + path);
        }
        run("e2fsck", "-y", file); // ends with 1 if it has repaired something
        if (!run("mount", "-o", "loop", file, path.toString())) {
            throw new IOException("cannot mount " + file + " again");
        }
    }

    /** From now on no write returns, until {@link #thaw}. */
    void freeze() throws IOException {
        if (!run("fsfreeze", "--freeze", path.toString())) {
            throw new IOException("cannot freeze " + path);
        }
    }

    void thaw() throws IOException {
        run("fsfreeze", "--unfreeze", path.toString());
    }

    public Path path() {
        return path;
    }

    public void resize(int mebibytes) throws IOException {
        if (!run("mount", "-o", "remount,size=" + mebibytes + "m", path.toString())) {
            throw new IOException("cannot resize " + path);
        }
    }

    void makeReadOnly() throws IOException {
        if (!run("mount", "-o", "remount,ro", path.toString())) {
            throw new IOException("cannot make " + path + " read-only");
        }
    }

    /** Writes a file that leaves so many bytes free, or a few less. */
    void fill(Path file, long free) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            while (Files.getFileStore(path).getUsableSpace() >= free + MIB) {
                out.write(new byte[MIB]);
            }
        }
    }

    /** Fills the disk with one file. */
    public void fill(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            while (true) {
                out.write(new byte[MIB]);
            }
        } catch (IOException full) {
            // as it should be
        }
        try (OutputStream out = Files.newOutputStream(file.resolveSibling(file.getFileName() + ".rest"))) {
            while (true) {
                out.write(new byte[4096]);
            }
        } catch (IOException full) {
            // as it should be
        }
    }

    @Override
    public void close() throws IOException {
        run("umount", "-l", path.toString());
    }

    private static boolean run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getInputStream().transferTo(OutputStream.nullOutputStream());
        return process.onExit().orTimeout(30, TimeUnit.SECONDS).join().exitValue() == 0;
    }
}
