/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.table.TableKeyJson;
import io.headrace.bridge.table.WatchHub;
import io.headrace.client.Administration;
import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.NotFoundException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamIdentity;
import io.headrace.client.TableCondition;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKey;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TablePut;
import io.headrace.client.TableRemoval;
import io.headrace.client.TableUpdateId;
import io.headrace.client.TableVersion;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.gateway.TableParameters;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * HTTP routes for key-value tables, except for listing them. Keys are passed in the path or query, and values in the
 * body. Versions are exposed as an {@code ETag}, for conditional updates with {@code If-Match} and
 * {@code If-None-Match}. An update with the parameters {@code writer} and {@code sequence} can be repeated on any node.
 */
public final class TableRoutes {
    static final String TABLES = "/v1/scopes/:scope/kvtables";
    static final String TABLE = TABLES + "/:table";
    static final String ENTRIES = TABLE + "/entries";

    /** The key is a path segment or, since not all keys are valid path segments, a query parameter. */
    static final List<String> ENTRY = List.of(ENTRIES + "/:key", TABLE + "/entry");

    private static final int MAX_PARTITIONS = 10_000;
    private static final int MAX_KEY_BYTES = 256;

    /** Capacity reserved for a value until its length is known; about the maximum value size. */
    private static final int VALUE_BYTES = 1 << 20;

    /** Page read timeout. An unresponsive table can delay the same owner's other reads for this long. */
    private static final int PAGE_TIMEOUT_SECONDS = 10;

    /** Maximum number of tables with cached segment metadata. */
    private static final int MAX_OPEN = 256;

    private static final Set<String> FIELDS =
            Set.of("keyValueTableName", "partitions", "primaryKeyBytes", "secondaryKeyBytes");

    private final HeadraceClient client;
    private final Context loop;
    private final RequestBodyReader bodyReader;

    private final UnsentBytesLimiter responses;
    private final WatchHub watches;
    private final long pingMillis;

    /** A table with its keys as they are stored, and with keys that the client pads. */
    private record OpenTable(KeyValueTable<TableKey, byte[]> stored, KeyValueTable<TableKey, byte[]> padded) {}

    private final Map<TableName, OpenTable> open = new LinkedHashMap<>(16, 0.75f, true);

    public TableRoutes(
            HeadraceClient client,
            Context loop,
            RequestBodyReader bodyReader,
            UnsentBytesLimiter responses,
            WatchHub watches,
            DataOptions options) {
        this.watches = watches;
        this.pingMillis = options.pingMillis();
        this.client = client;
        this.loop = loop;
        this.bodyReader = bodyReader;
        this.responses = responses;
    }

    public void mount(ApiRouter router) {
        router.post(TABLES, Operation.CREATE_TABLE).handler(context -> handle(context, this::create));
        router.get(TABLE, Operation.READ_TABLE).handler(context -> handle(context, this::describe));
        router.delete(TABLE, Operation.DELETE_TABLE).handler(context -> handle(context, this::delete));
        router.keyed(HttpMethod.GET, ENTRIES, Operation.READ_TABLE)
                .handler(context -> handle(
                        context, ServerSentEventResponse.isRequested(context) ? this::watch : this::listEntries));
        ENTRY.forEach(path -> {
            router.keyed(HttpMethod.GET, path, Operation.READ_TABLE).handler(context -> handle(context, this::get));
            router.keyed(HttpMethod.PUT, path, Operation.WRITE_TABLE).handler(context -> handle(context, this::put));
            router.keyed(HttpMethod.DELETE, path, Operation.WRITE_TABLE)
                    .handler(context -> handle(context, this::remove));
        });
    }

    /** Runs a handler and responds with an error if it fails. */
    private void handle(RoutingContext context, Function<RoutingContext, Future<?>> handler) {
        try {
            handler.apply(context).onFailure(cause -> fail(context, cause));
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(HttpErrorMapper.map(e));
        }
    }

    private void fail(RoutingContext context, Throwable cause) {
        boolean isConditional = context.request().headers().contains("If-Match")
                || context.request().headers().contains("If-None-Match");
        context.fail(
                cause instanceof ConflictException && isConditional
                        ? new ProblemException(412, String.valueOf(cause.getMessage()))
                        : HttpErrorMapper.map(cause));
    }

    private static TableName table(RoutingContext context) {
        return new TableName(context.pathParam("scope"), context.pathParam("table"));
    }

    private OpenTable openTable(RoutingContext context) {
        TableName name = table(context);
        OpenTable cached = open.get(name);
        if (cached == null) {
            cached = new OpenTable(
                    client.table(name, TableKeySerializer.bytes(), Serializers.bytes()),
                    client.table(name, TableKeySerializer.padded(TableKeySerializer.bytes()), Serializers.bytes()));
            open.put(name, cached);
            if (open.size() > MAX_OPEN) {
                open.remove(open.keySet().iterator().next());
            }
        }
        return cached;
    }

    private Future<?> create(RoutingContext context) {
        String scope = context.pathParam("scope");
        return bodyReader
                .read(context, bytes -> {
                    JsonBody body = JsonBody.parse(bytes.toString(StandardCharsets.UTF_8))
                            .allowOnly(FIELDS);
                    TableName name = new TableName(scope, body.text("keyValueTableName"));
                    TableConfiguration settings = TableConfiguration.of(
                            (int) body.number("partitions", 1, MAX_PARTITIONS),
                            (int) body.number("primaryKeyBytes", 1, MAX_KEY_BYTES),
                            (int) body.number("secondaryKeyBytes", 0, MAX_KEY_BYTES - 1));
                    Future<JsonObject> done = RxFutureAdapter.toFuture(
                                    loop, client.administration().createTable(name, settings))
                            .map(created -> {
                                if (!created) {
                                    throw new ProblemException(409, "table " + name + " already exists");
                                }
                                return json(name, settings);
                            });
                    return HttpAuthHandler.auditChange(
                            context, Operation.CREATE_TABLE.on(name.scope(), name.name()), done);
                })
                .onSuccess(created -> HttpResponses.json(context.request(), 201, created));
    }

    private Future<?> describe(RoutingContext context) {
        TableName name = table(context);
        Administration admin = client.administration();
        return RxFutureAdapter.toFuture(
                        loop,
                        admin.configuration(name)
                                .flatMap(settings ->
                                        admin.identity(name).map(identity -> json(name, settings, identity))))
                .onSuccess(table -> HttpResponses.json(context.request(), 200, table));
    }

    private static JsonObject json(TableName name, TableConfiguration settings, StreamIdentity identity) {
        JsonObject json = json(name, settings);
        identity.id().ifPresent(id -> json.put("id", id.toString()));
        return json;
    }

    private static JsonObject json(TableName name, TableConfiguration settings) {
        return new JsonObject()
                .put("scopeName", name.scope())
                .put("keyValueTableName", name.name())
                .put("partitions", settings.partitions())
                .put("primaryKeyBytes", settings.primaryKeyBytes())
                .put("secondaryKeyBytes", settings.secondaryKeyBytes());
    }

    private Future<?> delete(RoutingContext context) {
        TableName name = table(context);
        open.remove(name);
        Future<Boolean> done = RxFutureAdapter.toFuture(
                        loop, client.administration().deleteTable(name))
                .map(deleted -> {
                    if (!deleted) {
                        throw new ProblemException(404, "table " + name + " does not exist");
                    }
                    return deleted;
                });
        return HttpAuthHandler.auditChange(context, done).onSuccess(deleted -> noContent(context));
    }

    private static void noContent(RoutingContext context) {
        context.response().setStatusCode(204).end();
    }

    private Future<?> watch(RoutingContext context) {
        rejectParameters(context, "applies only to pages, not to server-sent events", "after", "limit", "padding");
        ServerSentWatchSink.start(context, table(context), watches, pingMillis);
        return Future.succeededFuture();
    }

    private static void rejectParameters(RoutingContext context, String problem, String... names) {
        for (String name : names) {
            if (context.queryParams().contains(name)) {
                throw ProblemException.badField(name, problem);
            }
        }
    }

    private Future<?> listEntries(RoutingContext context) {
        rejectParameters(context, "requires the header Accept: text/event-stream", "position", "heartbeat");
        TablePage page = TablePage.of(context);
        Single<JsonObject> timedOut = Single.error(
                () -> new ProblemException(503, "timed out reading table " + table(context) + "; retry later"));
        return RxFutureAdapter.toFuture(loop, client.administration().configuration(table(context)))
                .compose(settings -> respondWithReservation(
                        context,
                        page.maxBytes(settings.partitions()),
                        page.read(openTable(context).stored(), settings)
                                // The first attempt can use the segments of a deleted table of the same name.
                                .retry(1, NotFoundException.class::isInstance)
                                .timeout(PAGE_TIMEOUT_SECONDS, TimeUnit.SECONDS, timedOut),
                        json -> HttpResponses.json(context.request(), 200, json)));
    }

    /**
     * Reserves capacity, performs a read and responds with the result.
     *
     * @param bytes the maximum memory needed; the excess is released when the response is sent
     * @param responder sends the response; its future completes when the response has been written
     */
    private <T> Future<Void> respondWithReservation(
            RoutingContext context, long bytes, Single<T> lookup, Function<T, Future<Void>> responder) {

        Channel peer = Channels.of(context.request().connection());
        RequestAdmission.endTurn(context);
        return responses.send(peer, bytes, reservation -> {
            if (RequestAdmission.isAbandoned(context)) {
                return Future.succeededFuture();
            }
            return RxFutureAdapter.toFuture(loop, lookup).compose(result -> {
                Future<Void> written = responder.apply(result).otherwiseEmpty();
                return reservation.trackWrite(context.response().bytesWritten(), written);
            });
        });
    }

    private Future<?> get(RoutingContext context) {
        var lookup =
                openTable(context).padded().get(key(context)).map(Optional::of).defaultIfEmpty(Optional.empty());
        return respondWithReservation(
                context,
                VALUE_BYTES,
                lookup,
                entry -> entry.isPresent() ? sendValue(context, entry.get()) : sendAbsence(context));
    }

    /** Adds a field that tells an absent key from an absent table. */
    private static Future<Void> sendAbsence(RoutingContext context) {
        HttpResponses.problem(
                context.request(),
                404,
                "key does not exist in table " + table(context),
                JsonObject.of("missing", "key"));
        return Future.succeededFuture();
    }

    private static Future<Void> sendValue(RoutingContext context, TableEntry<TableKey, byte[]> entry) {
        HttpServerResponse response = context.response();
        String tag = etag(entry.version());
        response.putHeader("ETag", tag).putHeader("Cache-Control", "no-cache");
        if (tag.equals(context.request().getHeader("If-None-Match"))) {
            return response.setStatusCode(304).end();
        }
        return response.putHeader("Content-Type", "application/octet-stream").end(Buffer.buffer(entry.value()));
    }

    private Future<?> put(RoutingContext context) {
        TableKey key = key(context);
        TableVersion expected = expectedVersion(context);
        String ifNone = context.request().getHeader("If-None-Match");
        if (ifNone != null && !ifNone.equals("*")) {
            throw ProblemException.badRequest("If-None-Match must be * in a PUT request, got " + ifNone);
        }
        if (ifNone != null && expected != null) {
            throw ProblemException.badRequest("If-Match and If-None-Match cannot be combined");
        }
        KeyValueTable<TableKey, byte[]> table = openTable(context).padded();
        TableCondition condition = ifNone != null ? TableCondition.absent() : condition(expected);
        TableUpdateId id = updateId(context);
        return bodyReader
                .read(context, body -> {
                    var puts = List.of(new TablePut<>(key, body.getBytes(), condition));
                    return RxFutureAdapter.toFuture(loop, id == null ? table.putAll(puts) : table.putAll(puts, id));
                })
                .onSuccess(versions -> {
                    context.response().putHeader("ETag", etag(versions.get(0)));
                    noContent(context);
                });
    }

    private Future<?> remove(RoutingContext context) {
        var removals = List.of(new TableRemoval<>(key(context), condition(expectedVersion(context))));
        TableUpdateId id = updateId(context);
        KeyValueTable<TableKey, byte[]> table = openTable(context).padded();
        Completable removal = id == null ? table.removeAll(removals) : table.removeAll(removals, id);
        return RxFutureAdapter.toFuture(loop, removal.toSingleDefault(true)).onSuccess(removed -> noContent(context));
    }

    private static TableCondition condition(@Nullable TableVersion expected) {
        return expected == null ? TableCondition.none() : TableCondition.version(expected);
    }

    /** Returns null if the request has no writer. Each account and ticket subject has its own writers. */
    private static @Nullable TableUpdateId updateId(RoutingContext context) {
        String writer = QueryParameters.get(context, "writer", "");
        long sequence = QueryParameters.positive(context, "sequence", Long.MAX_VALUE, 0);
        if (writer.isEmpty() != (sequence == 0)) {
            throw ProblemException.badField("sequence", "and writer must be specified together");
        }
        if (writer.isEmpty()) {
            return null;
        }
        Principal principal = HttpAuthHandler.principalOf(context);
        String qualified = principal.id().length() + ":" + principal.id() + principal.producerName(writer);
        return new TableUpdateId(UUID.nameUUIDFromBytes(qualified.getBytes(StandardCharsets.UTF_8)), sequence);
    }

    private static TableKey key(RoutingContext context) {
        byte[] primary = TableParameters.selection(context).key();
        if (primary == null) {
            throw ProblemException.badField("key", "is required; pass it as text, or as base64 in keyBase64");
        }
        return TableKey.of(primary, TableKeyJson.strip(ByteParameters.get(context, "secondary")));
    }

    static String etag(TableVersion version) {
        return '"' + version.toString() + '"';
    }

    /** Returns the version in {@code If-Match}, or null if the header is absent. */
    private static @Nullable TableVersion expectedVersion(RoutingContext context) {
        String header = context.request().getHeader("If-Match");
        if (header == null) {
            return null;
        }
        try {
            if (header.length() > 2 && header.startsWith("\"") && header.endsWith("\"")) {
                return TableVersion.parse(header.substring(1, header.length() - 1));
            }
        } catch (IllegalArgumentException e) {
            // Rejected below.
        }
        throw ProblemException.badRequest("If-Match must be an ETag issued by this server, got " + header);
    }
}
