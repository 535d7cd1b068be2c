/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.disk;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A size-limited file system backed by memory or an image file. Mounting requires root; otherwise the test is skipped.
 */
public final class SmallDisk implements AutoCloseable {
    private static final int MIB = 1 << 20;

    private final Path path;

    /** The image file, or null for an in-memory file system. */
    private final @Nullable Path image;

    private SmallDisk(Path path, @Nullable Path image) {
        this.path = path;
        this.image = image;
    }

    public static SmallDisk mount(Path path, int mebibytes) throws IOException {
        Files.createDirectories(path);
        assumeTrue(
                run("mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", path.toString()),
                "requires permission to mount");
        return new SmallDisk(path, null);
    }

    /** Mounts an ext2 image, which does not support preallocation and can be {@link #freeze frozen}. */
    public static SmallDisk mountExt2(Path path, int mebibytes) throws IOException {
        return mountImage(path, path.resolveSibling(path.getFileName() + ".ext2"), mebibytes, "ext2");
    }

    /** Mounts an ext4 image, whose {@linkplain #cutPower power can be cut}. */
    public static SmallDisk mountExt4(Path path, int mebibytes) throws IOException {
        return mountImage(path, path.resolveSibling(path.getFileName() + ".ext4"), mebibytes, "ext4");
    }

    /**
     * Mounts a thinly provisioned ext4 image that allocates blocks from {@code pool} and fails when the pool is full.
     */
    public static SmallDisk mountThin(Path path, SmallDisk pool, int mebibytes) throws IOException {
        return mountImage(path, pool.path.resolve("image"), mebibytes, "ext4");
    }

    private static SmallDisk mountImage(Path path, Path image, int mebibytes, String type) throws IOException {
        Files.createDirectories(path);
        assumeTrue(
                run("truncate", "-s", mebibytes + "M", image.toString())
                        && run("mkfs." + type, "-q", "-F", image.toString())
                        && run("mount", "-o", "loop", image.toString(), path.toString()),
                "requires permission to mount and support for " + type);
        return new SmallDisk(path, image);
    }

    /** Simulates a reboot: discards the page cache, repairs the file system and remounts it. */
    public void remount() throws IOException {
        String file = Objects.requireNonNull(image).toString();
        if (!run("umount", path.toString())) {
            throw new IOException("cannot unmount " + path);
        }
        run("e2fsck", "-y", file); // exits with 1 after a repair
        if (!run("mount", "-o", "loop", file, path.toString())) {
            throw new IOException("cannot remount " + file);
        }
    }

    /** Discards everything that has not reached the device, and fails all I/O until {@link #remount} is called. */
    public void cutPower() throws IOException {
        // EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH.
        String script =
                "open(my $root, '<', $ARGV[0]); my $flags = pack('L', 2); ioctl($root, 0x8004587D, $flags) or exit 1";
        if (!run("perl", "-e", script, path.toString())) {
            throw new IOException("cannot shut down " + path);
        }
    }

    /** Blocks all writes until {@link #thaw} is called. */
    public void freeze() throws IOException {
        if (!run("fsfreeze", "--freeze", path.toString())) {
            throw new IOException("cannot freeze " + path);
        }
    }

    public void thaw() throws IOException {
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

    public void limitInodes(int count) throws IOException {
        if (!run("mount", "-o", "remount,nr_inodes=" + count, path.toString())) {
            throw new IOException("cannot limit the inodes of " + path);
        }
    }

    /** Uses up all free inodes with files in an existing directory. */
    public void fillInodes(Path directory) {
        try {
            while (true) {
                Files.createTempFile(directory, "", "");
            }
        } catch (IOException full) {
            // expected
        }
    }

    public void makeReadOnly() throws IOException {
        if (!run("mount", "-o", "remount,ro", path.toString())) {
            throw new IOException("cannot make " + path + " read-only");
        }
    }

    /** Writes a file that leaves approximately {@code free} bytes available. */
    public void fill(Path file, long free) throws IOException {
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
            // expected
        }
        try (OutputStream out = Files.newOutputStream(file.resolveSibling(file.getFileName() + ".rest"))) {
            while (true) {
                out.write(new byte[4096]);
            }
        } catch (IOException full) {
            // expected
        }
    }

    @Override
    public void close() throws IOException {
        run("umount", "-l", path.toString());
    }

    private static boolean run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getInputStream().transferTo(OutputStream.nullOutputStream());
        return process.onExit().orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join().exitValue() == 0;
    }
}
