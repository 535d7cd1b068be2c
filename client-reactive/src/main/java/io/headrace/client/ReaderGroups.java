/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.group.ReaderGroupAdmin;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;

/** Manages the reader groups in a scope. Operations start on subscription. Thread-safe. */
public final class ReaderGroups {
    private static final String PREFIX = Names.readerGroupStream("");

    private final Supplier<LoopResources> resources;
    private final String scope;

    ReaderGroups(Supplier<LoopResources> resources, String scope) {
        this.resources = resources;
        this.scope = scope;
    }

    /**
     * Creates a group. Emits false if it already exists with the same configuration, or fails with a
     * {@link ConflictException} that names the differences. Start cuts are not compared, so an application can call this
     * at every start, also after the group has been reset. If one retention mode is {@code NONE} and the other
     * {@code BY_CHECKPOINT}, the group keeps its mode, and a warning is logged.
     *
     * @param name the group name; may contain letters, digits, dots, hyphens and inner underscores
     * @throws IllegalArgumentException if the name is invalid
     */
    public Single<Boolean> create(String name, ReaderGroupConfiguration settings) {
        return withControl(name, control -> control.create(settings));
    }

    /**
     * Deletes a group, even if it has active readers. Emits false if it does not exist, which can also happen when a
     * successful request is retried after a connection loss.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public Single<Boolean> delete(String name) {
        return withControl(name, ReaderGroupAdmin::delete);
    }

    <T> Single<T> withControl(String name, Function<ReaderGroupAdmin, Future<T>> operation) {
        String group = requireValidName(name);
        return Single.defer(() -> {
            LoopResources loopResources = resources.get();
            return loopResources.loop().single(() -> {
                ReaderGroupAdmin control = new ReaderGroupAdmin(loopResources, scope, group);
                return operation.apply(control).onComplete(done -> control.close());
            });
        });
    }

    /** Lists the names of all groups in the scope. */
    public Flowable<String> list() {
        return Flowable.defer(() -> {
            LoopResources loopResources = resources.get();
            ScopeCalls calls = new ScopeCalls(loopResources.controller());
            return Page.all(loopResources.loop(), "", from -> calls.streamsWithPrefix(scope, PREFIX, from))
                    .map(StreamName::name)
                    .filter(Names::isReaderGroupStream)
                    .map(stream -> stream.substring(PREFIX.length()));
        });
    }

    /**
     * Returns a handle to a group without contacting the server. Operations on the handle fail if the group does not
     * exist.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public ReaderGroup group(String name) {
        return new ReaderGroup(resources, scope, requireValidName(name));
    }

    private static String requireValidName(String name) {
        if (!Names.isUserName(name)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(name, "reader group"));
        }
        return name;
    }
}
