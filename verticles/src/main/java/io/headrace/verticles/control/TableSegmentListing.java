/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.TableSegmentsRequest;
import io.headrace.codecs.control.TableSegmentsResponse;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Context;
import io.vertx.grpc.common.GrpcStatus;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Serves one {@code listTableSegments} call. Clients create these segments directly in the segment store, so every
 * {@code segments} partition must be asked. Confined to the call's context.
 */
final class TableSegmentListing {
    /** Keeps a page below the gRPC message limit, even at three bytes per character. */
    private static final int MAX_PAGE_CHARACTERS = 512 << 10;

    private static final int MAX_CONCURRENT_PARTITIONS = 16;

    private final Context context;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final TableSegmentsRequest request;
    private final Principal caller;
    private final CallResponder<TableSegmentsResponse> responder;
    private final NavigableSet<String> page = new TreeSet<>();

    /** The lowest name that did not fit in the page, or null if all names fit. */
    private @Nullable String firstOmitted;

    private int characters;
    private int started;
    private int completed;
    private boolean isFailed;

    TableSegmentListing(
            Context context,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            TableSegmentsRequest request,
            Principal caller,
            CallResponder<TableSegmentsResponse> responder) {
        this.context = context;
        this.segments = segments;
        this.request = request;
        this.caller = caller;
        this.responder = responder;
    }

    /** Asks the next partitions, or responds if all have replied. */
    void advance() {
        while (started < segments.count() && started - completed < MAX_CONCURRENT_PARTITIONS) {
            list(started++, "");
        }
        if (completed == segments.count()) {
            responder.succeed(() -> TableSegmentsResponse.newBuilder()
                    .addAllSegments(page)
                    .setHasMore(firstOmitted != null)
                    .build());
        }
    }

    private void list(int partition, String after) {
        segments.submit(
                partition, new SegmentCommand.ListTables(request.getScope(), after), new ReplyTo<SegmentReply>() {
                    @Override
                    public void reply(SegmentReply reply) {
                        context.runOnContext(v -> onListed(partition, (SegmentReply.TableNames) reply));
                    }

                    @Override
                    public void lost(String reason) {
                        context.runOnContext(v -> fail(reason));
                    }
                });
    }

    private void onListed(int partition, SegmentReply.TableNames found) {
        if (isFailed) {
            return;
        }
        found.names().stream().filter(this::isVisible).forEach(this::add);
        if (found.next().isEmpty()) {
            completed++;
            advance();
        } else {
            list(partition, found.next());
        }
    }

    private boolean isVisible(String segment) {
        return Authorizer.isVisible(
                caller,
                SegmentName.parse(segment)
                        .map(name -> Resource.ofSegments(name.scope(), name.stream()))
                        .orElse(Resource.ROOT));
    }

    private void add(String name) {
        if (name.compareTo(request.getAfter()) > 0 && (firstOmitted == null || name.compareTo(firstOmitted) < 0)) {
            page.add(name);
            characters += name.length();
        }
        while (characters > MAX_PAGE_CHARACTERS) {
            String last = page.last();
            page.remove(last);
            characters -= last.length();
            firstOmitted = last;
        }
    }

    private void fail(String reason) {
        if (!isFailed) {
            isFailed = true;
            responder.fail(GrpcStatus.UNAVAILABLE, reason);
        }
    }
}
