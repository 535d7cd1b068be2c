/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.control.TableSegmentsRequest;
import io.headrace.codecs.control.TableSegmentsResponse;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Context;
import io.vertx.grpc.common.GrpcStatus;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Serves one {@code listTableSegments} call. Clients create these segments directly in the segment store, so every
 * {@code segments} partition must be asked. A segment is omitted only if the controller lists its key-value table. The name
 * does not tell, because Pravega's Rust client keeps a reader group in a segment that is named like a table's. Confined to
 * the call's context.
 */
final class TableSegmentListing {
    /** Keeps a page below the gRPC message limit, even at three bytes per character. */
    private static final int MAX_PAGE_CHARACTERS = 512 << 10;

    private static final int MAX_CONCURRENT_PARTITIONS = 16;

    private final Context context;
    private final Procedure.Target streams;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final boolean isUpgraded;
    private final TableSegmentsRequest request;
    private final Principal caller;
    private final CallResponder<TableSegmentsResponse> responder;
    private final NavigableSet<String> page = new TreeSet<>();

    /** The scope's key-value tables, as they appear in segment names. */
    private final Set<String> tables = new HashSet<>();

    /** The lowest name that did not fit in the page, or null if all names fit. */
    private @Nullable String firstOmitted;

    private int characters;
    private int started;
    private int completed;
    private boolean isFailed;

    TableSegmentListing(
            Context context,
            Procedure.Target streams,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            TableSegmentsRequest request,
            Principal caller,
            CallResponder<TableSegmentsResponse> responder) {
        this.context = context;
        this.streams = streams;
        this.segments = segments;
        this.isUpgraded = segments.featureLevel().supports(FeatureLevel.V0_5);
        this.request = request;
        this.caller = caller;
        this.responder = responder;
    }

    /** Lists the tables before and after the segments, because a table may be deleted or created meanwhile. */
    void start() {
        listTables("", this::scan);
    }

    private void listTables(String token, Runnable next) {
        streams.submit(
                new StreamCommand.ListTables(request.getScope(), token, StreamCommand.MAX_PAGE_SIZE),
                Procedure.replyTo(
                        StreamReply.NamePage.class,
                        responder,
                        found -> context.runOnContext(v -> {
                            found.names().forEach(table -> tables.add(Names.tableStream(table)));
                            if (found.names().isEmpty()) {
                                next.run();
                            } else {
                                listTables(found.token(), next);
                            }
                        })));
    }

    private void scan() {
        firstOmitted = null;
        characters = 0;
        started = 0;
        completed = 0;
        advance();
    }

    private void advance() {
        while (started < segments.count() && started - completed < MAX_CONCURRENT_PARTITIONS) {
            list(started++, "");
        }
        if (completed == segments.count()) {
            listTables("", this::respond);
        }
    }

    private void respond() {
        page.removeIf(this::belongsToTable);
        if (page.isEmpty() && firstOmitted != null) {
            // The client needs a name to continue from.
            scan();
            return;
        }
        responder.succeed(() -> TableSegmentsResponse.newBuilder()
                .addAllSegments(page)
                .setHasMore(firstOmitted != null)
                .setIsUpgraded(isUpgraded)
                .build());
    }

    private void list(int partition, String after) {
        SegmentCommand command = isUpgraded
                ? new SegmentCommand.ListTableSegments("", request.getScope(), after)
                : new SegmentCommand.ListTables(request.getScope(), after);
        segments.submit(partition, command, new ReplyTo<SegmentReply>() {
            @Override
            public void reply(SegmentReply reply) {
                context.runOnContext(v -> {
                    if (reply instanceof SegmentReply.TableSegments found) {
                        onListed(partition, found.names(), found.next());
                    } else {
                        SegmentReply.TableNames found = (SegmentReply.TableNames) reply;
                        onListed(partition, found.names(), found.next());
                    }
                });
            }

            @Override
            public void lost(String reason) {
                context.runOnContext(v -> fail(reason));
            }
        });
    }

    private void onListed(int partition, List<String> names, String next) {
        if (isFailed) {
            return;
        }
        names.stream().filter(name -> !belongsToTable(name) && isVisible(name)).forEach(this::add);
        if (next.isEmpty()) {
            completed++;
            advance();
        } else {
            list(partition, next);
        }
    }

    private boolean belongsToTable(String segment) {
        return SegmentName.parse(segment)
                .filter(name -> tables.contains(name.stream()))
                .isPresent();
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
