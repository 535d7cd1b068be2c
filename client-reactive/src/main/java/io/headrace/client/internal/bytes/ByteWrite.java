/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.bytes;

import io.headrace.client.HeadraceException;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.client.internal.write.StreamWriter;
import io.headrace.codecs.wire.EventFrames;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableEmitter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Writes a buffer on each subscription, split into pieces within the protocol's size limit. */
public final class ByteWrite implements PendingEvent.Callback {
    /** The maximum piece size in bytes. */
    public static final int PIECE_BYTES = EventFrames.MAX_EVENT;

    private final AtomicInteger pendingPieces;
    private final CompletableEmitter emitter;

    private ByteWrite(int pieces, CompletableEmitter emitter) {
        this.pendingPieces = new AtomicInteger(pieces);
        this.emitter = emitter;
    }

    /**
     * Writes the entire buffer, or rejects it entirely if it would exceed the in-flight limit. An empty buffer is
     * always accepted and completes once all earlier bytes are durable.
     */
    public static Completable of(StreamWriter writer, ByteBuffer bytes) {
        return writer.loop().createCompletable(emitter -> {
            List<byte[]> pieces = split(bytes);
            HeadraceException error = bytes.hasRemaining() ? writer.checkCapacity(bytes.remaining()) : null;
            if (error != null) {
                emitter.tryOnError(error);
                return;
            }
            ByteWrite write = new ByteWrite(pieces.size(), emitter);
            pieces.forEach(piece -> writer.offerUnchecked(PendingEvent.piece(piece, write)));
        });
    }

    /** Copies the bytes into pieces. An empty buffer yields one empty piece. */
    public static List<byte[]> split(ByteBuffer bytes) {
        ByteBuffer remaining = bytes.duplicate();
        List<byte[]> pieces = new ArrayList<>();
        do {
            byte[] piece = new byte[Math.min(PIECE_BYTES, remaining.remaining())];
            remaining.get(piece);
            pieces.add(piece);
        } while (remaining.hasRemaining());
        return pieces;
    }

    @Override
    public void onDurable(long heldBytes) {
        if (pendingPieces.decrementAndGet() == 0) {
            emitter.onComplete();
        }
    }

    @Override
    public void onFailed(HeadraceException cause) {
        emitter.tryOnError(cause);
    }
}
