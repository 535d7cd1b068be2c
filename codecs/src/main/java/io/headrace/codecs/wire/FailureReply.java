/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.UUID;

/**
 * A reply to a failed request. {@code serverStackTrace} is free-form text for the client's log, truncated to 65,535
 * encoded bytes. The convenience constructors leave it empty.
 */
public sealed interface FailureReply extends Reply {

    /** Returns free-form diagnostic text, which is often empty. */
    String serverStackTrace();

    /**
     * This node does not serve the segment. The client must query the controller again.
     *
     * @param correctHost ignored by the client, which queries the controller instead
     */
    record WrongHost(long requestId, String segment, String correctHost, String serverStackTrace)
            implements FailureReply {
        public WrongHost(long requestId, String segment) {
            this(requestId, segment, "", "");
        }
    }

    /**
     * The segment is sealed and accepts no more data.
     *
     * @param offset the requested offset, the event number of a failed append, or -1 if neither applies
     */
    record SegmentIsSealed(long requestId, String segment, String serverStackTrace, long offset)
            implements FailureReply {
        public SegmentIsSealed(long requestId, String segment, long offset) {
            this(requestId, segment, "", offset);
        }
    }

    record SegmentAlreadyExists(long requestId, String segment, String serverStackTrace) implements FailureReply {
        public SegmentAlreadyExists(long requestId, String segment) {
            this(requestId, segment, "");
        }
    }

    /**
     * The segment was never created, or has been deleted or merged into another segment.
     *
     * @param offset the requested offset, or -1 if not applicable
     */
    record NoSuchSegment(long requestId, String segment, String serverStackTrace, long offset) implements FailureReply {
        public NoSuchSegment(long requestId, String segment, long offset) {
            this(requestId, segment, "", offset);
        }
    }

    /**
     * The writer has appended on another connection. The client must repeat the setup to obtain the last event number.
     */
    record InvalidEventNumber(UUID writerId, long requestId, String serverStackTrace, long eventNumber)
            implements FailureReply {
        public InvalidEventNumber(UUID writerId, long requestId, long eventNumber) {
            this(writerId, requestId, "", eventNumber);
        }
    }

    /**
     * The offset precedes the start of a truncated segment, or an offset condition failed.
     *
     * @param startOffset the first available offset, or the length if the segment is a table
     * @param offset the requested offset
     */
    record SegmentIsTruncated(long requestId, String segment, long startOffset, String serverStackTrace, long offset)
            implements FailureReply {
        public SegmentIsTruncated(long requestId, String segment, long startOffset, long offset) {
            this(requestId, segment, startOffset, "", offset);
        }
    }

    /**
     * The server does not support the operation.
     *
     * @param operationName the request name in lower camel case, such as {@code readTableEntriesDelta}
     */
    record OperationUnsupported(long requestId, String operationName, String serverStackTrace) implements FailureReply {
        public OperationUnsupported(long requestId, String operationName) {
            this(requestId, operationName, "");
        }
    }

    /**
     * The delegation token does not authorize the request.
     *
     * @param errorCode one of this record's constants; unknown codes are mapped to {@link #CHECK_FAILED}
     */
    record AuthTokenCheckFailed(long requestId, String serverStackTrace, int errorCode) implements FailureReply {
        public static final int UNSPECIFIED = -1;
        public static final int CHECK_FAILED = 0;
        public static final int EXPIRED = 1;

        public AuthTokenCheckFailed {
            errorCode = errorCode == UNSPECIFIED || errorCode == EXPIRED ? errorCode : CHECK_FAILED;
        }

        public AuthTokenCheckFailed(long requestId, int errorCode) {
            this(requestId, "", errorCode);
        }
    }

    /**
     * The request was invalid.
     *
     * @param message the error message, truncated like a stack trace
     * @param errorCode one of this record's constants; unknown codes are mapped to {@link #UNSPECIFIED}
     */
    record ErrorMessage(long requestId, String segment, String message, int errorCode) implements FailureReply {
        public static final int UNSPECIFIED = -1;
        public static final int ILLEGAL_ARGUMENT = 0;

        public ErrorMessage {
            errorCode = errorCode == ILLEGAL_ARGUMENT ? ILLEGAL_ARGUMENT : UNSPECIFIED;
        }

        @Override
        public String serverStackTrace() {
            return "";
        }
    }

    record TableSegmentNotEmpty(long requestId, String segment, String serverStackTrace) implements FailureReply {
        public TableSegmentNotEmpty(long requestId, String segment) {
            this(requestId, segment, "");
        }
    }

    record TableKeyDoesNotExist(long requestId, String segment, String serverStackTrace) implements FailureReply {
        public TableKeyDoesNotExist(long requestId, String segment) {
            this(requestId, segment, "");
        }
    }

    record TableKeyBadVersion(long requestId, String segment, String serverStackTrace) implements FailureReply {
        public TableKeyBadVersion(long requestId, String segment) {
            this(requestId, segment, "");
        }
    }
}
