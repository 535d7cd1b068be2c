/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package org.apache.bookkeeper.client;

import java.io.IOException;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.proto.BookieClient;

/**
 * A BookKeeper client that lets tests intercept bookie requests. It is in this package because the method it overrides
 * is package-private.
 */
public final class InterceptedBookKeeper extends BookKeeper {
    /** Null while the superclass constructor is running. */
    private final BookieClient intercepted;

    /**
     * Creates a connected client. {@code intercept} wraps the default bookie client, which this instance still owns.
     */
    public InterceptedBookKeeper(ClientConfiguration configuration, UnaryOperator<BookieClient> intercept)
            throws IOException, InterruptedException, BKException {
        super(configuration);
        this.intercepted = intercept.apply(super.getBookieClient());
    }

    @Override
    BookieClient getBookieClient() {
        return intercepted == null ? super.getBookieClient() : intercepted;
    }

    /** Closes the client. If interrupted, restores the interrupt flag instead of throwing. */
    @Override
    public void close() throws BKException {
        try {
            super.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
