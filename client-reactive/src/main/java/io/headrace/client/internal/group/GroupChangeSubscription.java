/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.internal.revision.SharedState;
import io.reactivex.rxjava3.core.Flowable;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** Emits a group's current state, and then the latest one whenever it has changed and there is demand. */
final class GroupChangeSubscription extends LoopSubscription<GroupSnapshot> implements GroupReplica.Observer {
    private final LoopResources resources;
    private final StreamName group;

    private @Nullable GroupReplica replica;
    private ClientLoop.Cancellable closeHook = () -> {};
    private boolean hasFetched;
    private long emittedRevision = -1;

    private GroupChangeSubscription(
            LoopResources resources, StreamName group, Subscriber<? super GroupSnapshot> subscriber) {
        super(resources.loop(), subscriber);
        this.resources = resources;
        this.group = group;
    }

    static Flowable<GroupSnapshot> of(LoopResources resources, StreamName group) {
        return Flowable.fromPublisher(subscriber -> new GroupChangeSubscription(resources, group, subscriber).begin());
    }

    @Override
    protected void start() {
        closeHook = resources.loop().addCloseHook(() -> fail(ClientLoop.closedError()));
        replica = GroupReplica.acquire(resources, group, this);
        // A shared replica may not have received the subscriber's own changes yet.
        replica.fetch()
                .onComplete(
                        state -> {
                            hasFetched = true;
                            wake();
                        },
                        this::fail);
    }

    private SharedState<GroupState, GroupRecord> shared() {
        return Objects.requireNonNull(replica).shared();
    }

    @Override
    public void onStateChanged() {
        wake();
    }

    @Override
    protected boolean hasNext() {
        return hasFetched && shared().revision() > emittedRevision;
    }

    @Override
    protected void emitNext() {
        emittedRevision = shared().revision();
        emit(new GroupSnapshot(shared().current(), emittedRevision, Map.of()));
    }

    @Override
    protected void fetchMore() {}

    @Override
    protected void releaseResources() {
        closeHook.cancel();
        if (replica != null) {
            replica.release(this);
        }
    }
}
