/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.control.ScopeCalls;
import io.headrace.client.internal.group.GroupControl;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;

/** Manages the reader groups in a scope. Operations start on subscription. Thread-safe. */
public final class ReaderGroups {
    private static final String PREFIX = Names.readerGroupStream("");

    private final Supplier<Resources> resources;
    private final String scope;

    ReaderGroups(Supplier<Resources> resources, String scope) {
        this.resources = resources;
        this.scope = scope;
    }

    /**
     * Creates a group. Emits false if it already exists with the same configuration, or fails with
     * {@link ConflictException} if the configuration differs.
     *
     * @param name the group name; may contain letters, digits, dots and hyphens
     * @throws IllegalArgumentException if the name is invalid
     */
    public Single<Boolean> create(String name, ReaderGroupConfiguration settings) {
        return once(name, control -> control.create(settings));
    }

    /**
     * Deletes a group, even if it has active readers. Emits false if it does not exist, which can also happen when a
     * successful request is retried after a connection loss.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public Single<Boolean> delete(String name) {
        return once(name, GroupControl::delete);
    }

    private <T> Single<T> once(String name, Function<GroupControl, Future<T>> question) {
        String group = checked(name);
        return Single.defer(() -> {
            Resources own = resources.get();
            return own.loop().single(() -> {
                GroupControl control = new GroupControl(own, scope, group);
                return question.apply(control).onComplete(done -> control.end());
            });
        });
    }

    /** Lists the names of all groups in the scope. */
    public Flowable<String> list() {
        return Flowable.defer(() -> {
            Resources own = resources.get();
            ScopeCalls calls = new ScopeCalls(own.controller());
            return Page.all(own.loop(), "", from -> calls.streams(scope, from))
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
        return new ReaderGroup(resources, scope, checked(name));
    }

    private static String checked(String name) {
        if (!Names.isUserName(name)) {
            throw new IllegalArgumentException(Errors.badName(name, "reader group"));
        }
        return name;
    }
}
