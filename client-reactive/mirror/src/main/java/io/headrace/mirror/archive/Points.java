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

/** The points in time of an archive. The highest number counts; the others go when a new one is there. */
final class Points {
    private static final String PREFIX = "points/";

    /** The contents at one of them. */
    record Point(int number, Contents contents) {}

    private Points() {}

    private static String nameOf(int number) {
        return PREFIX + String.format(Locale.ROOT, "%010d", number);
    }

    static Future<Optional<Point>> newest(Files files) {
        return files.list(PREFIX).compose(names -> names.stream()
                .max(Comparator.naturalOrder())
                .map(name -> files.read(name)
                        .map(bytes -> Optional.of(new Point(
                                Integer.parseInt(name.substring(PREFIX.length())),
                                PointFormat.fromBytes(ByteBufUtil.getBytes(bytes))))))
                .orElse(Future.succeededFuture(Optional.empty())));
    }

    /**
     * Succeeds with the names of the points before it. May be repeated with the same bytes. {@link ConflictException} if there is another
     * one of that number, or a higher one: the number may also be free because a later point has replaced it.
     */
    static Future<List<String>> write(Files files, int number, ByteBuf bytes) {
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
                                : Future.failedFuture(overtaken())));
    }

    private static ConflictException overtaken() {
        return new ConflictException(
                "another backup into the archive has ended since this one began. Nothing is damaged: repeat this one,"
                        + " and let one run at a time");
    }
}
