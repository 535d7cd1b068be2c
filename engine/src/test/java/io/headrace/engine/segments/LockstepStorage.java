/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs a real storage in lockstep with an event loop: each call blocks until its response is queued on the loop. This
 * makes the task order deterministic regardless of disk speed.
 */
final class LockstepStorage {
    private final BlockingQueue<Runnable> responses = new LinkedBlockingQueue<>();
    private final CallbackExecutor loop;

    private LockstepStorage(CallbackExecutor loop) {
        this.loop = loop;
    }

    static ChunkStorage of(ChunkStorage storage, CallbackExecutor loop) {
        return new LockstepStorage(loop).wrap(ChunkStorage.class, storage);
    }

    private <T> T wrap(Class<T> type, T delegate) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    boolean hasCallback = false;
                    for (int i = 0; i < method.getParameterCount(); i++) {
                        if (arguments[i] instanceof Callback<?> callback) {
                            arguments[i] = wrappingWriters(callback);
                            hasCallback = true;
                        } else if (arguments[i] instanceof CallbackExecutor) {
                            arguments[i] = (CallbackExecutor) responses::add;
                        }
                    }
                    Object result = method.invoke(delegate, arguments);
                    if (hasCallback) {
                        loop.execute(Objects.requireNonNull(
                                responses.poll(HANG_SECONDS, TimeUnit.SECONDS), method.getName()));
                    }
                    return result;
                }));
    }

    @SuppressWarnings("unchecked") // The proxy implements ChunkWriter.
    private <T> Callback<T> wrappingWriters(Callback<T> callback) {
        return Callback.of(
                value -> callback.done(
                        value instanceof ChunkWriter writer ? (T) wrap(ChunkWriter.class, writer) : value),
                callback::failed);
    }
}
