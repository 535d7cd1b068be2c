/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import java.util.function.Consumer;

/**
 * Receives the result of an asynchronous operation. Exactly one of the two methods is called, once, on the calling
 * partition's event loop.
 */
public interface Callback<T> {

    void done(T value);

    void failed(Throwable cause);

    static <T> Callback<T> of(Consumer<? super T> onDone, Consumer<Throwable> onFailed) {
        return new Callback<>() {
            @Override
            public void done(T value) {
                onDone.accept(value);
            }

            @Override
            public void failed(Throwable cause) {
                onFailed.accept(cause);
            }
        };
    }
}
