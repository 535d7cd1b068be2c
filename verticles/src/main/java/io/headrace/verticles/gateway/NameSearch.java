/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Level;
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
    private static final int SCOPES_AT_A_TIME = 16;

    /** Maximum number of pages to scan, each with up to {@link StreamCommand#MAX_PAGE} names. */
    private static final int MAX_PAGES = 4_000;

    private final StreamPartitions partitions;
    private final Principal principal;
    private final List<String> words;
    private final String tag;
    private final List<Kind> kinds;
    private final int limit;

    private final List<JsonObject> found = new ArrayList<>();
    private int pages;
    private boolean isComplete = true;

    /**
     * Creates a search without starting it.
     *
     * @param text words that {@code scope/name} must contain, ignoring case; {@code tag:WORD} selects streams by tag
     * @param limit the maximum number of results
     */
    NameSearch(StreamPartitions partitions, Principal principal, String text, List<Kind> kinds, int limit) {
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
        return partition(0, "").map(done -> new JsonObject()
                .put("found", new JsonArray(found.subList(0, Math.min(limit, found.size()))))
                .put("isComplete", isComplete && found.size() <= limit));
    }

    private boolean isOver() {
        if (pages >= MAX_PAGES) {
            isComplete = false;
        }
        return found.size() > limit || !isComplete;
    }

    private Future<Void> partition(int partition, String after) {
        if (partition == partitions.count() || isOver()) {
            return Future.succeededFuture();
        }
        pages++;
        return partitions.scopes(partition, after, StreamCommand.MAX_PAGE).compose(page -> scopes(page.names(), 0)
                .compose(done -> page.names().size() < StreamCommand.MAX_PAGE
                        ? partition(partition + 1, "")
                        : partition(partition, page.token())));
    }

    private Future<Void> scopes(List<String> scopes, int from) {
        if (from >= scopes.size() || isOver()) {
            return Future.succeededFuture();
        }
        int to = Math.min(scopes.size(), from + SCOPES_AT_A_TIME);
        List<Future<List<JsonObject>>> some =
                scopes.subList(from, to).stream().map(this::scope).toList();
        return Future.all(some).compose(all -> {
            all.<List<JsonObject>>list().forEach(found::addAll);
            return scopes(scopes, to);
        });
    }

    private Future<List<JsonObject>> scope(String scope) {
        List<JsonObject> here = new ArrayList<>();
        Future<Void> streams = kinds.contains(Kind.STREAM) || kinds.contains(Kind.GROUP)
                ? names(scope, "", false, here)
                : Future.succeededFuture();
        return streams.compose(done -> kinds.contains(Kind.TABLE) ? names(scope, "", true, here) : streams)
                .map(here);
    }

    private Future<Void> names(String scope, String after, boolean areTables, List<JsonObject> here) {
        if (here.size() > limit || isOver()) {
            return Future.succeededFuture();
        }
        pages++;
        int size = StreamCommand.MAX_PAGE;
        StreamCommand question = areTables
                ? new StreamCommand.ListTables(scope, after, size)
                : tag.isEmpty()
                        ? new StreamCommand.ListStreams(scope, after, size)
                        : new StreamCommand.ListStreamsForTag(scope, tag, after, size);
        return partitions.ask(question, StreamReply.NamePage.class).compose(page -> {
            page.names().forEach(name -> look(scope, name, areTables, here));
            return page.names().size() < size ? Future.succeededFuture() : names(scope, page.token(), areTables, here);
        });
    }

    private void look(String scope, String name, boolean isTable, List<JsonObject> here) {
        if (isTable) {
            add(Kind.TABLE, scope, name, Resource.table(scope, name), here);
        } else if (Names.isReaderGroupStream(name)) {
            String group = name.substring(Names.readerGroupStream("").length());
            add(Kind.GROUP, scope, group, Resource.readerGroup(scope, group), here);
        } else if (!name.startsWith("_")) {
            add(Kind.STREAM, scope, name, Resource.stream(scope, name), here);
        }
    }

    private void add(Kind kind, String scope, String name, Resource resource, List<JsonObject> here) {
        String full = (scope + "/" + name).toLowerCase(Locale.ROOT);
        if (kinds.contains(kind)
                && words.stream().allMatch(full::contains)
                && principal.levelOf(resource).allows(Level.READ)) {
            here.add(new JsonObject()
                    .put("kind", kind.text())
                    .put("scope", scope)
                    .put("name", name));
        }
    }
}
