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
final class ClassLoaderLeakIT {
    private static final int TIMEOUT_SECONDS = 30;

    @Test
    void releasesClassLoaderAfterClientCloses(@TempDir Path directory) throws Exception {
        ReferenceQueue<ClassLoader> unloaded = new ReferenceQueue<>();
        try (HeadraceServer server = HeadraceServer.start(directory)) {
            Reference<ClassLoader> job = useClient(server.controller(), unloaded);
            Reference<?> collected = null;
            for (int second = 0; second < TIMEOUT_SECONDS && collected == null; second++) {
                System.gc();
                collected = unloaded.remove(1000);
            }
            assertThat(collected).isSameAs(job);
        }
    }

    private static Reference<ClassLoader> useClient(String controller, ReferenceQueue<ClassLoader> unloaded)
            throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : List.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(new URL[0]), ClassLoader.getPlatformClassLoader())) {
            Runnable action = (Runnable) loader.loadClass(SharedClientTask.class.getName())
                    .getConstructor(String.class)
                    .newInstance(controller);
            Thread task = new Thread(action);
            task.setContextClassLoader(loader);
            task.start();
            task.join();
            return new PhantomReference<>(loader, unloaded);
        }
    }
}
