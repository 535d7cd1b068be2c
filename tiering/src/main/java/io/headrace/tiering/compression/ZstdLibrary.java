/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.compression;

import com.github.luben.zstd.util.Native;
import com.github.luben.zstd.util.ZstdVersion;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;

/** Unpacks and loads the native Zstandard library. All methods block. */
public final class ZstdLibrary {
    private ZstdLibrary() {}

    /** Copies this platform's library to a directory, for processes that have it in {@code java.library.path}. */
    public static void unpack(Path directory) throws IOException {
        String file = System.mapLibraryName("zstd-jni-" + ZstdVersion.VERSION);
        String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        String resource =
                "/" + (system.startsWith("mac") ? "darwin" : system) + "/" + System.getProperty("os.arch") + "/" + file;
        try (InputStream library = Native.class.getResourceAsStream(resource)) {
            if (library == null) {
                throw new FileNotFoundException(resource);
            }
            Path unpacked = Files.createDirectories(directory).resolve(file + ".new");
            Files.copy(library, unpacked, StandardCopyOption.REPLACE_EXISTING);
            // A partially written library would crash the JVM, so rename it only once it is complete.
            Files.move(unpacked, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /**
     * Loads the library, which otherwise happens on first use. If it is not in {@code java.library.path}, a copy is
     * written to the temporary directory and deleted as soon as it is loaded.
     *
     * @param fallback an existing directory for the copy, in case the temporary directory is read-only or {@code noexec}
     * @throws LinkageError if the library cannot be unpacked or loaded
     */
    public static void load(Path fallback) {
        try {
            Native.load();
        } catch (LinkageError e) {
            Native.load(fallback.toFile());
        }
    }
}
