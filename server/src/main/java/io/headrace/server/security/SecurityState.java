/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.security.SecurityDocuments;
import io.headrace.security.SecurityStore;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * The accounts, signing keys and quotas of a cluster. The stored form is JSON in gzip, whose checksum detects corruption.
 *
 * @param generation increases with each change. It is at least the time of the change in epoch milliseconds, so that it
 *     also orders the states from before and after a loss of ZooKeeper
 */
record SecurityState(long generation, SecurityDocuments documents) {
    private static final int FORMAT = 1;

    static SecurityState after(Optional<SecurityState> previous, SecurityDocuments documents) {
        long next = previous.map(state -> state.generation + 1).orElse(0L);
        return new SecurityState(Math.max(next, System.currentTimeMillis()), documents);
    }

    byte[] encode() throws IOException {
        JsonObject json = JsonObject.of("format", FORMAT, "generation", generation);
        for (SecurityStore.Document document : SecurityStore.Document.values()) {
            json.put(document.fileName(), documents.get(document));
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(json.toBuffer().getBytes());
        }
        return bytes.toByteArray();
    }

    /** @throws IOException if the bytes are corrupt or have a newer format; the message contains no secrets */
    static SecurityState decode(byte[] bytes) throws IOException {
        try (GZIPInputStream gzip = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            JsonObject json = new JsonObject(Buffer.buffer(gzip.readAllBytes()));
            if (json.getInteger("format") != FORMAT) {
                throw new IOException("the accounts have format " + json.getInteger("format") + "; upgrade Headrace");
            }
            SecurityDocuments documents = new SecurityDocuments("", "", "");
            for (SecurityStore.Document document : SecurityStore.Document.values()) {
                documents = documents.with(document, Objects.requireNonNull(json.getString(document.fileName())));
            }
            return new SecurityState(json.getLong("generation"), documents);
        } catch (DecodeException | ClassCastException | NullPointerException e) {
            // The cause would quote the text.
            throw new IOException("the stored accounts are malformed");
        }
    }
}
