/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the client does not leak Flink's per-job class loader. */
final class UnloadedClassesIT {
    private static final int SECONDS = 30;

    @Test
    void nothingKeepsTheClassesOfAClient(@TempDir Path folder) throws Exception {
        ReferenceQueue<ClassLoader> unloaded = new ReferenceQueue<>();
        try (HeadraceServer server = HeadraceServer.start(folder)) {
            Reference<ClassLoader> job = useClient(server.controller(), unloaded);
            Reference<?> gone = null;
            for (int second = 0; second < SECONDS && gone == null; second++) {
                System.gc();
                gone = unloaded.remove(1000);
            }
            assertThat(gone).isSameAs(job);
        }
    }

    private static Reference<ClassLoader> useClient(String controller, ReferenceQueue<ClassLoader> unloaded)
            throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader classes =
                new URLClassLoader(classPath.toArray(new URL[0]), ClassLoader.getPlatformClassLoader())) {
            Runnable use = (Runnable) classes.loadClass(ClientUse.class.getName())
                    .getConstructor(String.class)
                    .newInstance(controller);
            Thread task = new Thread(use);
            task.setContextClassLoader(classes);
            task.start();
            task.join();
            return new PhantomReference<>(classes, unloaded);
        }
    }
}
