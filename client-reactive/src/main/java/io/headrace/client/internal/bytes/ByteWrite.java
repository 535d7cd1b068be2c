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
public final class ByteWrite implements PendingEvent.Outcome {
    /** The maximum piece size in bytes. */
    public static final int PIECE_BYTES = EventFrames.MAX_EVENT;

    private final AtomicInteger unfinished;
    private final CompletableEmitter done;

    private ByteWrite(int pieces, CompletableEmitter done) {
        this.unfinished = new AtomicInteger(pieces);
        this.done = done;
    }

    /**
     * Writes the entire buffer, or rejects it entirely if it would exceed the in-flight limit. An empty buffer is
     * always accepted and completes once all earlier bytes are durable.
     */
    public static Completable of(StreamWriter writer, ByteBuffer bytes) {
        return Completable.create(done -> {
            List<byte[]> pieces = pieces(bytes);
            HeadraceException refusal = bytes.hasRemaining() ? writer.refusal(bytes.remaining()) : null;
            if (refusal != null) {
                done.tryOnError(refusal);
                return;
            }
            ByteWrite write = new ByteWrite(pieces.size(), done);
            pieces.forEach(piece -> writer.offerUnchecked(PendingEvent.piece(piece, write)));
        });
    }

    /** Copies the bytes into pieces. An empty buffer yields one empty piece. */
    public static List<byte[]> pieces(ByteBuffer bytes) {
        ByteBuffer left = bytes.duplicate();
        List<byte[]> pieces = new ArrayList<>();
        do {
            byte[] piece = new byte[Math.min(PIECE_BYTES, left.remaining())];
            left.get(piece);
            pieces.add(piece);
        } while (left.hasRemaining());
        return pieces;
    }

    @Override
    public void durable(long heldBytes) {
        if (unfinished.decrementAndGet() == 0) {
            done.onComplete();
        }
    }

    @Override
    public void failed(HeadraceException cause) {
        done.tryOnError(cause);
    }
}
