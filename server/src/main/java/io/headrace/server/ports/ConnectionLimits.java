/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import com.sun.management.UnixOperatingSystemMXBean;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import java.lang.management.ManagementFactory;

/**
 * The effective connection limits. Defaults are lowered to fit the open file limit, so that clients cannot take the
 * file descriptors that storage needs. Explicit settings are never changed.
 *
 * @param perListener the limit of the controller, and that of the segment store
 * @param http the limit of the HTTP listener
 */
public record ConnectionLimits(int perListener, int http) {
    /** File descriptors reserved for storage: ledgers, row tables and chunks. Also covers the listeners' reserves. */
    public static final long STORAGE_FILES = 2_048;

    /** If not even this many connections fit, the server warns instead of lowering a default further. */
    private static final int MIN_DEFAULT = 512;

    /** Returns the limits for this process. */
    public static ConnectionLimits of(Settings settings) {
        long openFiles = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : -1;
        return of(settings, openFiles < 0 ? Long.MAX_VALUE : openFiles);
    }

    static ConnectionLimits of(Settings settings, long openFiles) {
        long available = openFiles - STORAGE_FILES;
        // Keeps the proportions of the defaults.
        int perListener = fit(settings, Settings.CONNECTIONS, available / 5);
        return new ConnectionLimits(
                perListener, fit(settings, Settings.HTTP_CONNECTIONS, available - 2L * perListener));
    }

    private static int fit(Settings settings, Setting<Integer> setting, long available) {
        int value = settings.get(setting);
        return settings.isDefault(setting) ? (int) Math.min(value, Math.max(MIN_DEFAULT, available)) : value;
    }

    /** Returns the sum over all three listeners. */
    public long total() {
        return 2L * perListener + http;
    }
}
