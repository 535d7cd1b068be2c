/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Notifies a reader that a stored range of a segment is corrupt or missing.
 *
 * <p>Pravega's protocol has no reply for this case, so the notice is sent as the text of {@link AuthTokenCheckFailed}.
 * That is the only reply that the Pravega client 0.13 passes to the application immediately, with its text, and without
 * moving the reader. The client retries an {@code ErrorMessage} for minutes, and returns to the start of the segment
 * after {@code SegmentIsTruncated}.
 *
 * @param from start offset of the damaged range, inclusive
 * @param to end offset of the damaged range, exclusive
 * @param resumeOffset the event boundary at which readers may resume; -1 unless an operator has skipped the range
 * @param cause describes the affected chunk and the error
 */
public record DamageNotice(String segment, long from, long to, long resumeOffset, String cause) {
    private static final Pattern TEXT = Pattern.compile(
            "damaged data: [^;]*, offsets (\\d{1,18}) to (\\d{1,18}): ([^;]*); (?:skipped, resume at offset (\\d{1,18}))?");

    /** Extracts the notice from a read reply, or returns null if the reply is not a notice. */
    public static @Nullable DamageNotice of(String segment, Reply reply) {
        Matcher text = TEXT.matcher(reply instanceof AuthTokenCheckFailed failed ? failed.serverStackTrace() : "");
        if (!text.lookingAt()) {
            return null;
        }
        return new DamageNotice(
                segment,
                Long.parseLong(text.group(1)),
                Long.parseLong(text.group(2)),
                text.group(4) == null ? -1 : Long.parseLong(text.group(4)),
                text.group(3));
    }

    /** Returns the human-readable message, which is also the wire format. */
    public String message() {
        String stream = SegmentName.parse(segment)
                .map(name -> "stream " + name.scopedStream() + ", ")
                .orElse("");
        return "damaged data: " + stream + "segment " + segment + ", offsets " + from + " to " + to + ": " + cause
                + "; "
                + (resumeOffset < 0
                        ? "restore the file, or see headrace damage skip"
                        : "skipped, resume at offset " + resumeOffset
                                + " (for a reader group: close its readers and run headrace reader-group skip-damage)");
    }

    public Reply toReply(long requestId) {
        return new AuthTokenCheckFailed(requestId, message(), AuthTokenCheckFailed.UNSPECIFIED);
    }
}
