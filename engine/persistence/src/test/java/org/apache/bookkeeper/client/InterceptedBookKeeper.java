/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package org.apache.bookkeeper.client;

import java.io.IOException;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.proto.BookieClient;

/**
 * A client of BookKeeper that lets a test stand between it and the bookies. It is in this package because only the client's own
 * classes may say how it reaches them.
 */
public final class InterceptedBookKeeper extends BookKeeper {
    /** Null until the client has been made. */
    private final BookieClient intercepted;

    /** Connects. {@code intercept} is given the usual way to bookies, which the client goes on to own. */
    public InterceptedBookKeeper(ClientConfiguration configuration, UnaryOperator<BookieClient> intercept)
            throws IOException, InterruptedException, BKException {
        super(configuration);
        this.intercepted = intercept.apply(super.getBookieClient());
    }

    @Override
    BookieClient getBookieClient() {
        return intercepted == null ? super.getBookieClient() : intercepted;
    }

    /** An interrupt does not keep it from ending, and is kept. */
    @Override
    public void close() throws BKException {
        try {
            super.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
