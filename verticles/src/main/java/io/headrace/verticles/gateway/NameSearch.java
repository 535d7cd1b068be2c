/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Searches all scopes for streams, reader groups and key-value tables by name substring, or for streams by tag. Returns
 * only resources that the principal may read. The number of names scanned is limited to bound latency.
 */
final class NameSearch {
    /** The searchable resource types. */
    enum Kind {
        STREAM,
        GROUP,
        TABLE;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private static final String TAG = "tag:";
    private static final int MAX_CONCURRENT_SCOPES = 16;

    /** Maximum number of pages to scan, each with up to {@link StreamCommand#MAX_PAGE_SIZE} names. */
    private static final int MAX_PAGES = 4_000;

    private final GatewayCommandSender partitions;
    private final Principal principal;
    private final List<String> words;
    private final String tag;
    private final List<Kind> kinds;
    private final int limit;

    private final List<JsonObject> results = new ArrayList<>();
    private int pages;
    private boolean isComplete = true;

    /**
     * Creates a search without starting it.
     *
     * @param text words that {@code scope/name} must contain, ignoring case; {@code tag:WORD} selects streams by tag
     * @param limit the maximum number of results
     */
    NameSearch(GatewayCommandSender partitions, Principal principal, String text, List<Kind> kinds, int limit) {
        this.partitions = partitions;
        this.principal = principal;
        List<String> all = Arrays.stream(text.strip().split("\\s+", -1))
                .filter(word -> !word.isEmpty())
                .toList();
        this.tag = all.stream()
                .filter(word -> word.startsWith(TAG))
                .map(word -> word.substring(TAG.length()))
                .findFirst()
                .orElse("");
        this.words = all.stream()
                .filter(word -> !word.startsWith(TAG))
                .map(word -> word.toLowerCase(Locale.ROOT))
                .toList();
        this.kinds = tag.isEmpty() ? kinds : List.of(Kind.STREAM);
        this.limit = limit;
    }

    Future<JsonObject> run() {
        return searchPartition(0, "").map(done -> new JsonObject()
                .put("found", new JsonArray(results.subList(0, Math.min(limit, results.size()))))
                .put("isComplete", isComplete && results.size() <= limit));
    }

    private boolean isDone() {
        if (pages >= MAX_PAGES) {
            isComplete = false;
        }
        return results.size() > limit || !isComplete;
    }

    private Future<Void> searchPartition(int partition, String after) {
        if (partition == partitions.count() || isDone()) {
            return Future.succeededFuture();
        }
        pages++;
        return partitions
                .listScopes(partition, after, StreamCommand.MAX_PAGE_SIZE)
                .compose(page -> searchScopes(page.names(), 0)
                        .compose(done -> page.names().size() < StreamCommand.MAX_PAGE_SIZE
                                ? searchPartition(partition + 1, "")
                                : searchPartition(partition, page.token())));
    }

    private Future<Void> searchScopes(List<String> scopes, int from) {
        if (from >= scopes.size() || isDone()) {
            return Future.succeededFuture();
        }
        int to = Math.min(scopes.size(), from + MAX_CONCURRENT_SCOPES);
        List<Future<List<JsonObject>>> searches =
                scopes.subList(from, to).stream().map(this::searchScope).toList();
        return Future.all(searches).compose(all -> {
            all.<List<JsonObject>>list().forEach(results::addAll);
            return searchScopes(scopes, to);
        });
    }

    private Future<List<JsonObject>> searchScope(String scope) {
        List<JsonObject> matches = new ArrayList<>();
        Future<Void> streams = kinds.contains(Kind.STREAM) || kinds.contains(Kind.GROUP)
                ? scanNames(scope, "", false, matches)
                : Future.succeededFuture();
        return streams.compose(done -> kinds.contains(Kind.TABLE) ? scanNames(scope, "", true, matches) : streams)
                .map(matches);
    }

    private Future<Void> scanNames(String scope, String after, boolean areTables, List<JsonObject> matches) {
        if (matches.size() > limit || isDone()) {
            return Future.succeededFuture();
        }
        pages++;
        int size = StreamCommand.MAX_PAGE_SIZE;
        StreamCommand command = areTables
                ? new StreamCommand.ListTables(scope, after, size)
                : tag.isEmpty()
                        ? new StreamCommand.ListStreams(scope, after, size)
                        : new StreamCommand.ListStreamsForTag(scope, tag, after, size);
        return partitions.submit(command, StreamReply.NamePage.class).compose(page -> {
            page.names().forEach(name -> visit(scope, name, areTables, matches));
            return page.names().size() < size
                    ? Future.succeededFuture()
                    : scanNames(scope, page.token(), areTables, matches);
        });
    }

    private void visit(String scope, String name, boolean isTable, List<JsonObject> matches) {
        if (isTable) {
            addIfMatches(Kind.TABLE, scope, name, Resource.table(scope, name), matches);
        } else if (Names.isReaderGroupStream(name)) {
            String group = name.substring(Names.readerGroupStream("").length());
            addIfMatches(Kind.GROUP, scope, group, Resource.readerGroup(scope, group), matches);
        } else if (!name.startsWith("_")) {
            addIfMatches(Kind.STREAM, scope, name, Resource.stream(scope, name), matches);
        }
    }

    private void addIfMatches(Kind kind, String scope, String name, Resource resource, List<JsonObject> matches) {
        String full = (scope + "/" + name).toLowerCase(Locale.ROOT);
        if (kinds.contains(kind)
                && words.stream().allMatch(full::contains)
                && Authorizer.isVisible(principal, resource)) {
            matches.add(new JsonObject()
                    .put("kind", kind.text())
                    .put("scope", scope)
                    .put("name", name));
        }
    }
}
