/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.common.util.OrderedExecutor;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookkeeperInternalCallbacks.WriteCallback;
import org.jspecify.annotations.Nullable;

/**
 * Reports the outcome of each write, and fails writes to quarantined bookies immediately.
 * BookKeeper then replaces the bookie in that ledger, also during recovery, instead of waiting for a timeout per ledger.
 *
 * <p>BookKeeper has no hook for its bookie client, so the field is replaced by reflection. Thread-safe.
 */
public final class BookieWriteInterceptor implements InvocationHandler {
    // The parameter positions of BookieClient.addEntry.
    private static final int BOOKIE = 0;
    private static final int LEDGER = 1;
    private static final int ENTRY = 3;
    private static final int CALLBACK = 5;
    private static final int CONTEXT = 6;

    private final BookieClient target;
    private final OrderedExecutor callbacks;
    private final Predicate<BookieId> isQuarantined;
    private final ObjIntConsumer<BookieId> onCompleted;

    private BookieWriteInterceptor(
            BookKeeper client, Predicate<BookieId> isQuarantined, ObjIntConsumer<BookieId> onCompleted) {
        this.target = client.getClientCtx().getBookieClient();
        this.callbacks = client.getMainWorkerPool();
        this.isQuarantined = isQuarantined;
        this.onCompleted = onCompleted;
    }

    /** Must be called before the client opens a ledger. {@code onCompleted} receives BookKeeper's result code. */
    public static void install(
            BookKeeper client, Predicate<BookieId> isQuarantined, ObjIntConsumer<BookieId> onCompleted) {
        Object proxy = Proxy.newProxyInstance(
                BookieClient.class.getClassLoader(),
                new Class<?>[] {BookieClient.class},
                new BookieWriteInterceptor(client, isQuarantined, onCompleted));
        BookKeeperInternals.setBookieClient(client, (BookieClient) proxy);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("addEntry")) {
            BookieId bookie = (BookieId) arguments[BOOKIE];
            WriteCallback callback = (WriteCallback) arguments[CALLBACK];
            if (isQuarantined.test(bookie)) {
                long ledger = (long) arguments[LEDGER];
                callbacks.executeOrdered(
                        ledger,
                        () -> callback.writeComplete(
                                BKException.Code.BookieHandleNotAvailableException,
                                ledger,
                                (long) arguments[ENTRY],
                                bookie,
                                arguments[CONTEXT]));
                return null;
            }
            arguments[CALLBACK] = (WriteCallback) (code, ledger, entry, address, context) -> {
                onCompleted.accept(bookie, code);
                callback.writeComplete(code, ledger, entry, address, context);
            };
        }
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
