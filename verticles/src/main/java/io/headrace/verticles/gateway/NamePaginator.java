/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.NameRange;
import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.security.AccessService;
import io.headrace.security.Authorizer;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Lists names in pages. Regardless of filtering, every page but the last is full and has a continuation token, because
 * some clients stop at an empty page and others treat the first page as the whole list.
 */
final class NamePaginator {

    private final GatewayCommandSender partitions;
    private final int pageSize;
    private final Principal principal;

    /** @param pageSize the number of names per page, from 1 to {@link StreamCommand#MAX_PAGE_SIZE} */
    NamePaginator(GatewayCommandSender partitions, int pageSize) {
        this(partitions, pageSize, AccessService.UNRESTRICTED);
    }

    private NamePaginator(GatewayCommandSender partitions, int pageSize, Principal principal) {
        this.partitions = partitions;
        this.pageSize = pageSize;
        this.principal = principal;
    }

    /** Returns a view restricted to the resources that the given principal may read. */
    NamePaginator visibleTo(Principal other) {
        return new NamePaginator(partitions, pageSize, other);
    }

    private boolean canRead(Resource resource) {
        return Authorizer.isVisible(principal, resource);
    }

    /**
     * A page of names.
     *
     * @param token the continuation token, or an empty string on the last page
     */
    record Page(List<String> names, String token) {}

    /**
     * A run of unfiltered names, in listing order.
     *
     * @param next the name to continue after, or an empty string at the end of the listing
     */
    private record Part(List<String> names, String next) {}

    /** Lists scopes, one partition at a time. Tokens have the form {@code partition/scope}. */
    Future<Page> scopes(String token) {
        return page(
                        token.isEmpty() ? "0/" : token,
                        this::fetchScopes,
                        name -> canRead(Resource.scope(name.substring(name.indexOf('/') + 1))))
                .map(page -> new Page(
                        page.names().stream()
                                .map(name -> name.substring(name.indexOf('/') + 1))
                                .toList(),
                        page.token()));
    }

    private Future<Part> fetchScopes(String after) {
        int slash = after.indexOf('/');
        int partition;
        try {
            partition = Integer.parseInt(after.substring(0, Math.max(0, slash)));
        } catch (NumberFormatException e) {
            throw ProblemException.badRequest("\"" + after + "\" is not a valid continuationToken");
        }
        return partitions
                .listScopes(partition, after.substring(slash + 1), pageSize)
                .map(reply -> {
                    List<String> names = reply.names().stream()
                            .map(name -> partition + "/" + name)
                            .toList();
                    String next = partition + 1 < partitions.count() ? partition + 1 + "/" : "";
                    return new Part(names, names.size() < pageSize ? next : names.get(names.size() - 1));
                });
    }

    /** Lists reader groups by scanning their state streams. */
    Future<Page> groups(String scope, String token) {
        String prefix = Names.readerGroupStream("");
        return streams(NameRange.of(prefix), scope, token)
                .map(page -> new Page(
                        page.names().stream()
                                .map(name -> name.substring(prefix.length()))
                                .toList(),
                        page.token()));
    }

    Future<Page> streams(NameRange range, String scope, String token) {
        return streams(range, scope, token, after -> new StreamCommand.ListStreams(scope, after, pageSize));
    }

    private Future<Page> streams(NameRange range, String scope, String token, Function<String, StreamCommand> command) {
        return page(
                token,
                after -> fetchNames(scope, command.apply(range.seek(after)))
                        .map(part -> range.endsBefore(part.next()) ? new Part(part.names(), "") : part),
                name -> range.contains(name) && canRead(Resource.resolveStream(scope, name)));
    }

    Future<Page> streamsWithTag(String tag, NameRange range, String scope, String token) {
        return streams(range, scope, token, after -> new StreamCommand.ListStreamsForTag(scope, tag, after, pageSize));
    }

    Future<Page> tables(String scope, String token) {
        return page(
                token,
                after -> fetchNames(scope, new StreamCommand.ListTables(scope, after, pageSize)),
                name -> canRead(Resource.table(scope, name)));
    }

    private Future<Part> fetchNames(String scope, StreamCommand command) {
        return partitions.submit(command, StreamReply.NamePage.class).map(reply -> {
            if (reply.status() == StreamReply.ListStatus.SCOPE_NOT_FOUND) {
                throw ScopeRoutes.notFound(scope);
            }
            return new Part(reply.names(), reply.names().size() < pageSize ? "" : reply.token());
        });
    }

    private Future<Page> page(String after, Function<String, Future<Part>> listing, Predicate<String> isVisible) {
        return fillPage(new ArrayList<>(), after, listing, isVisible);
    }

    /** Fetches names until the page overflows or the listing ends. */
    private Future<Page> fillPage(
            List<String> page, String after, Function<String, Future<Part>> listing, Predicate<String> isVisible) {
        return listing.apply(after).compose(part -> {
            part.names().stream().filter(isVisible).forEach(page::add);
            if (page.size() > pageSize) {
                List<String> full = List.copyOf(page.subList(0, pageSize));
                return Future.succeededFuture(new Page(full, full.get(pageSize - 1)));
            }
            return part.next().isEmpty()
                    ? Future.succeededFuture(new Page(page, ""))
                    : fillPage(page, part.next(), listing, isVisible);
        });
    }
}
