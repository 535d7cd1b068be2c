/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Records the dead letters that were replayed or discarded individually, ahead of the replay group's position. Each is an
 * attribute of that group's state segment, so deleting the group also makes these letters pending again. Thread-safe.
 */
final class ResolvedLetterStore {
    private static final long RESOLVED = 1;

    private final ClientLoop loop;
    private final RevisionLog log;

    ResolvedLetterStore(LoopResources resources, ReaderGroup group) {
        this.loop = resources.loop();
        this.log = new RevisionLog(resources, new StreamName(group.scope(), Names.readerGroupStream(group.name())));
    }

    Single<Boolean> contains(EventPointer letter) {
        return loop.single(() -> log.attribute(idOf(letter))).map(value -> value == RESOLVED);
    }

    Completable add(EventPointer letter) {
        return loop.single(() -> log.compareAndSetAttribute(idOf(letter), Long.MIN_VALUE, RESOLVED))
                .ignoreElement();
    }

    private static UUID idOf(EventPointer letter) {
        return UUID.nameUUIDFromBytes(letter.toString().getBytes(StandardCharsets.UTF_8));
    }
}
