/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import io.headrace.client.ConflictException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads and writes an archive's restore points. The highest-numbered point is current; older ones are deleted after a
 * new one is written.
 */
final class RestorePointStore {
    private static final String PREFIX = "points/";

    /** A restore point's number and manifest. */
    record RestorePoint(int number, ArchiveManifest contents) {}

    private RestorePointStore() {}

    private static String nameOf(int number) {
        return PREFIX + String.format(Locale.ROOT, "%010d", number);
    }

    static Future<Optional<RestorePoint>> readLatest(ArchiveFileStore files) {
        return files.list(PREFIX).compose(names -> names.stream()
                .max(Comparator.naturalOrder())
                .map(name -> files.read(name)
                        .map(bytes -> Optional.of(new RestorePoint(
                                Integer.parseInt(name.substring(PREFIX.length())),
                                RestorePointFormat.fromBytes(ByteBufUtil.getBytes(bytes))))))
                .orElse(Future.succeededFuture(Optional.empty())));
    }

    /**
     * Writes a restore point and returns the names of the earlier ones. Can be retried with the same bytes. Fails with
     * {@link ConflictException} if a different point has the same or a higher number. Higher numbers are checked
     * because a later backup may already have deleted the point with this number.
     */
    static Future<List<String>> write(ArchiveFileStore files, int number, ByteBuf bytes) {
        String name = nameOf(number);
        return files.put(name, bytes.duplicate())
                .map(true)
                .recover(cause -> cause instanceof ConflictException
                        ? files.read(name).map(bytes::equals)
                        : Future.failedFuture(cause))
                .compose(isOwn -> files.list(PREFIX)
                        .compose(names -> isOwn && names.stream().allMatch(other -> other.compareTo(name) <= 0)
                                ? Future.succeededFuture(names.stream()
                                        .filter(other -> !other.equals(name))
                                        .toList())
                                : Future.failedFuture(concurrentBackupError())));
    }

    private static ConflictException concurrentBackupError() {
        return new ConflictException(
                "a concurrent backup to this archive completed first; the archive is intact, so retry"
                        + " and run only one backup at a time");
    }
}
