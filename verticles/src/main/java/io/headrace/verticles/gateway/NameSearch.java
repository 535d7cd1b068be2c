/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.NameRange;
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
 * only resources that the principal may read. The number of names scanned is limited to bound latency. Each scope has its
 * own limit, so that a large one does not hide the others, and the response says where to continue in it.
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

    /**
     * @param results the maximum number of results
     * @param pagesPerScope the number of pages of streams after which the search leaves a scope
     */
    record Limits(int results, int pageSize, int pagesPerScope) {}

    private static final String TAG = "tag:";
    private static final String PREFIX = "prefix:";
    private static final int MAX_CONCURRENT_SCOPES = 16;

    /** Limits on the whole search, for many small scopes and for many large ones. */
    private static final int MAX_PAGES = 6_000;

    private static final int MAX_NAMES = 500_000;

    private final GatewayCommandSender partitions;
    private final Principal principal;
    private final List<String> words;
    private final String tag;
    private final List<Kind> kinds;
    private final String prefix;
    private final Limits limits;
    private final JsonArray stopped = new JsonArray();

    private final List<JsonObject> results = new ArrayList<>();
    private int pages;
    private int names;
    private boolean isComplete = true;

    /**
     * Creates a search without starting it.
     *
     * @param text words that {@code scope/name} must contain, ignoring case; {@code tag:WORD} selects streams by tag,
     *     and {@code prefix:WORD} selects names by their start
     */
    NameSearch(GatewayCommandSender partitions, Principal principal, String text, List<Kind> kinds, Limits limits) {
        this.partitions = partitions;
        this.principal = principal;
        List<String> all = Arrays.stream(text.strip().split("\\s+", -1))
                .filter(word -> !word.isEmpty())
                .toList();
        this.tag = term(all, TAG);
        this.prefix = term(all, PREFIX);
        this.words = all.stream()
                .filter(word -> !word.startsWith(TAG) && !word.startsWith(PREFIX))
                .map(word -> word.toLowerCase(Locale.ROOT))
                .toList();
        this.kinds = tag.isEmpty() ? kinds : List.of(Kind.STREAM);
        this.limits = limits;
    }

    private static String term(List<String> words, String label) {
        return words.stream()
                .filter(word -> word.startsWith(label))
                .map(word -> word.substring(label.length()))
                .findFirst()
                .orElse("");
    }

    Future<JsonObject> run() {
        return searchPartition(0, "").map(done -> response());
    }

    /** Searches one scope. Unless {@code after} is empty, searches only the streams that follow that name. */
    Future<JsonObject> runIn(String scope, String after) {
        return searchScope(scope, after).map(matches -> {
            results.addAll(matches);
            return response();
        });
    }

    private JsonObject response() {
        boolean hasAllMatches = results.size() <= limits.results;
        JsonObject response = new JsonObject()
                .put("found", new JsonArray(hasAllMatches ? results : results.subList(0, limits.results)))
                .put("isComplete", isComplete && hasAllMatches && stopped.isEmpty());
        if (!hasAllMatches) {
            response.put(
                    "detail",
                    "more than " + limits.results + " names match; raise limit, narrow the search, or list each scope");
        } else if (!isComplete) {
            response.put(
                    "detail", "the search stopped before the last name; search each scope separately, or use prefix:");
        }
        // Continuing after omitted matches would skip them.
        return hasAllMatches && !stopped.isEmpty() ? response.put("stopped", stopped) : response;
    }

    private boolean isDone() {
        if (pages >= MAX_PAGES || names >= MAX_NAMES) {
            isComplete = false;
        }
        return results.size() > limits.results || !isComplete;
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
        List<Future<List<JsonObject>>> searches = scopes.subList(from, to).stream()
                .filter(this::mayMatch)
                .map(scope -> searchScope(scope, ""))
                .toList();
        return Future.all(searches).compose(all -> {
            all.<List<JsonObject>>list().forEach(results::addAll);
            return searchScopes(scopes, to);
        });
    }

    /** A word with a slash can match only at the end of the scope's name. */
    private boolean mayMatch(String scope) {
        String name = scope.toLowerCase(Locale.ROOT);
        return words.stream().allMatch(word -> name.endsWith(word.substring(0, Math.max(0, word.indexOf('/')))));
    }

    private Future<List<JsonObject>> searchScope(String scope, String after) {
        List<JsonObject> matches = new ArrayList<>();
        Future<Void> scans = Future.succeededFuture();
        // Streams come last, so that a continuation needs only a stream name.
        for (Kind kind : List.of(Kind.GROUP, Kind.TABLE, Kind.STREAM)) {
            if (kinds.contains(kind) && (kind == Kind.STREAM || after.isEmpty())) {
                scans = scans.compose(done -> new Scan(scope, kind, matches).continueAfter(after));
            }
        }
        return scans.map(matches);
    }

    /** Scans the names of one kind in one scope. */
    private final class Scan {
        private final String scope;
        private final Kind kind;
        private final List<JsonObject> matches;
        private final NameRange range;
        private int scannedPages;

        /** The only name that a continuation may reveal; empty until one is found. */
        private String lastVisible = "";

        Scan(String scope, Kind kind, List<JsonObject> matches) {
            this.scope = scope;
            this.kind = kind;
            this.matches = matches;
            this.range =
                    new NameRange(kind == Kind.GROUP ? Names.readerGroupStream(prefix) : prefix, kind != Kind.STREAM);
        }

        Future<Void> continueAfter(String token) {
            boolean canResume = kind == Kind.STREAM && !lastVisible.isEmpty();
            if (matches.size() > limits.results || isDone() || (canResume && scannedPages >= limits.pagesPerScope)) {
                if (canResume) {
                    stopped.add(JsonObject.of("scope", scope, "after", lastVisible));
                }
                return Future.succeededFuture();
            }
            pages++;
            scannedPages++;
            return partitions
                    .submit(command(range.seek(token)), StreamReply.NamePage.class)
                    .compose(page -> {
                        names += page.names().size();
                        page.names().stream().filter(range::contains).forEach(this::visit);
                        return page.names().size() < limits.pageSize || range.endsBefore(page.token())
                                ? Future.succeededFuture()
                                : continueAfter(page.token());
                    });
        }

        private StreamCommand command(String after) {
            if (kind == Kind.TABLE) {
                return new StreamCommand.ListTables(scope, after, limits.pageSize);
            }
            return tag.isEmpty()
                    ? new StreamCommand.ListStreams(scope, after, limits.pageSize)
                    : new StreamCommand.ListStreamsForTag(scope, tag, after, limits.pageSize);
        }

        private void visit(String listed) {
            String name = kind == Kind.GROUP ? Names.groupOf(listed) : listed;
            Resource resource = switch (kind) {
                case STREAM -> Resource.stream(scope, name);
                case GROUP -> Resource.readerGroup(scope, name);
                case TABLE -> Resource.table(scope, name);
            };
            if (Authorizer.isVisible(principal, resource)) {
                lastVisible = listed;
                String full = (scope + "/" + name).toLowerCase(Locale.ROOT);
                if (words.stream().allMatch(full::contains)) {
                    matches.add(JsonObject.of("kind", kind.text(), "scope", scope, "name", name));
                }
            }
        }
    }
}
