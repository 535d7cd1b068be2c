/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieClientImpl;

/**
 * Closes a client's connections to bookies that lose their registration. BookKeeper keeps a connection for as long as
 * TCP does, so a client would keep using a process whose ID has passed to another. Thread-safe.
 */
public final class BookieDisconnector {
    private final BookieClient connections;
    private Set<BookieId> writable = Set.of();
    private Set<BookieId> readOnly = Set.of();

    private BookieDisconnector(BookieClient connections) {
        this.connections = connections;
    }

    /** Watches the registrations until the client is closed. */
    public static void install(BookKeeper client) {
        var disconnector = new BookieDisconnector(client.getClientCtx().getBookieClient());
        RegistrationClient registrations = client.getMetadataClientDriver().getRegistrationClient();
        var unused = CompletableFuture.allOf(
                registrations.watchWritableBookies(bookies -> disconnector.onWritable(bookies.getValue())),
                registrations.watchReadOnlyBookies(bookies -> disconnector.onReadOnly(bookies.getValue())));
    }

    private synchronized void onWritable(Set<BookieId> bookies) {
        Set<BookieId> previous = writable;
        writable = Set.copyOf(bookies);
        previous.forEach(this::disconnectIfUnregistered);
    }

    private synchronized void onReadOnly(Set<BookieId> bookies) {
        Set<BookieId> previous = readOnly;
        readOnly = Set.copyOf(bookies);
        previous.forEach(this::disconnectIfUnregistered);
    }

    private void disconnectIfUnregistered(BookieId bookie) {
        if (!writable.contains(bookie) && !readOnly.contains(bookie)) {
            disconnect(connections, bookie);
        }
    }

    /** Fails the requests in flight and blocks until the connection is closed. The next request resolves the address again. */
    public static void disconnect(BookieClient connections, BookieId bookie) {
        var pool = ((BookieClientImpl) connections).lookupClient(bookie);
        if (pool != null) {
            pool.disconnect(false);
        }
    }
}
