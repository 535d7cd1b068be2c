/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.name.NameRange;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.security.AccessService;
import io.headrace.verticles.control.TestController;
import io.headrace.verticles.gateway.NamePaginator.Page;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Uses a page size of three. Each stream has a mark stream, whose name starts with an underscore. */
@ExtendWith(VertxExtension.class)
final class NamePaginatorTest {
    private static final int PAGE_SIZE = 3;
    private static final String SCOPE = "scope";

    private TestController controller;
    private GatewayCommandSender partitions;
    private NamePaginator paginator;

    @BeforeEach
    void setUp(Vertx vertx) {
        controller = new TestController(vertx);
        partitions = new GatewayCommandSender(vertx, controller.streams());
        paginator = new NamePaginator(partitions, PAGE_SIZE);
    }

    @AfterEach
    void close() throws Exception {
        controller.close();
    }

    private static <T> T get(Future<T> future) {
        try {
            return future.await(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    private void createScope(String name) {
        get(partitions.submit(new StreamCommand.CreateScope(name), StreamReply.CreateScopeStatus.class));
    }

    private void createStreams(List<String> names) {
        StreamConfiguration settings =
                new StreamConfiguration(ScalingPolicy.fixed(1), null, 0, new TreeSet<>(Set.of("tag")), 0);
        for (String name : names) {
            get(partitions.submit(
                    new StreamCommand.CreateStream(new StreamName(SCOPE, name), settings),
                    StreamReply.CreateStreamStatus.class));
        }
    }

    /** Reads all pages, asserting that each one except the last is full and has a token. */
    private static List<String> readAllPages(Function<String, Future<Page>> list) {
        List<String> names = new ArrayList<>();
        String token = "";
        do {
            Page page = get(list.apply(token));
            names.addAll(page.names());
            token = page.token();
            if (!token.isEmpty()) {
                assertThat(page.names()).hasSize(PAGE_SIZE);
            } else if (names.size() > PAGE_SIZE) {
                assertThat(page.names()).isNotEmpty();
            }
        } while (!token.isEmpty());
        return names;
    }

    @Test
    void listsStreamsInterleavedWithInternalStreams() {
        createScope(SCOPE);
        assertThat(readAllPages(token -> paginator.streams(NameRange.of(""), SCOPE, token)))
                .isEmpty();
        List<String> names = new ArrayList<>();
        for (List<String> more : List.of(List.of("b"), List.of("a", "c"), List.of("Z", "-", "9"), List.of("zz", "A"))) {
            createStreams(more);
            names.addAll(more);
            Collections.sort(names);
            List<String> marks = names.stream().map(name -> "_MARK" + name).toList();
            assertThat(readAllPages(token -> paginator.streams(NameRange.of(""), SCOPE, token)))
                    .isEqualTo(names);
            assertThat(readAllPages(token -> paginator.streamsWithTag("tag", NameRange.ALL, SCOPE, token)))
                    .isEqualTo(names);
            assertThat(readAllPages(token -> paginator.streams(NameRange.of("_"), SCOPE, token)))
                    .isEqualTo(marks);
            assertThat(readAllPages(token -> paginator.streams(NameRange.ALL, SCOPE, token)))
                    .hasSize(2 * names.size())
                    .containsAll(names)
                    .containsAll(marks);
            assertThat(readAllPages(token -> paginator.groups(SCOPE, token))).isEmpty();
        }
        assertThat(readAllPages(token -> paginator.streamsWithTag("other", NameRange.ALL, SCOPE, token)))
                .isEmpty();
    }

    @Test
    void listsAllGroupsAndTables() {
        createScope(SCOPE);
        createStreams(List.of("A", "b", "z"));
        ReaderGroupConfiguration group =
                ReaderGroupConfiguration.forStreams(ReaderGroupConfiguration.NO_ID, 0, new StreamName(SCOPE, "A"));
        List<String> names = new ArrayList<>();
        for (String name : List.of("A", "b", "c", "d", "e", "f", "zz")) {
            names.add(name);
            get(partitions.submit(
                    new StreamCommand.CreateTable(SCOPE, name, new TableConfiguration(1, 1, 0, 0)),
                    StreamReply.CreateTableStatus.class));
            get(partitions.submit(
                    new StreamCommand.CreateReaderGroup(SCOPE, name, group), StreamReply.ReaderGroupCreated.class));
            assertThat(readAllPages(token -> paginator.groups(SCOPE, token))).isEqualTo(names);
            assertThat(readAllPages(token -> paginator.tables(SCOPE, token))).isEqualTo(names);
        }
        assertThatThrownBy(() -> get(paginator.tables("none", ""))).hasMessageContaining("scope none does not exist");
    }

    @Test
    void listsScopesAcrossPartitions() {
        List<String> names = new ArrayList<>(List.of("_system"));
        for (int i = 0; i < 9; i++) {
            names.add("scope" + i);
            createScope("scope" + i);
            assertThat(readAllPages(paginator::scopes)).containsExactlyInAnyOrderElementsOf(names);
        }
        for (String wrong : List.of("x", "9/", "-1/", "4294967295/", "/")) {
            assertThatThrownBy(() -> get(paginator.scopes(wrong))).hasMessageContaining("continuationToken");
        }
    }

    @Test
    void listsStreamsByPrefix() {
        createScope(SCOPE);
        List<String> names = List.of("-", "A", "Z", "a", "az", "azz", "b", "b-1", "b-2", "b-3", "b.", "bz", "c");
        createStreams(names);

        for (String prefix : List.of("", "-", "Z", "a", "b", "b-", "b-3", "d", "`", "\0", "é")) {
            assertThat(readAllPages(token -> paginator.streams(NameRange.of(prefix), SCOPE, token)))
                    .as(prefix)
                    .isEqualTo(names.stream()
                            .filter(name -> name.startsWith(prefix))
                            .toList());
        }
    }

    @Test
    void stopsSearchInLargeScopeAndContinues() {
        createScope(SCOPE);
        createStreams(List.of("A", "B", "a", "b", "c", "d", "e", "f", "g", "x1", "x2"));

        JsonObject first = get(search("x").run());
        assertThat(first.getBoolean("isComplete")).isFalse();
        assertThat(first.getJsonArray("found")).isEmpty();
        assertThat(first.getJsonArray("stopped")).containsExactly(JsonObject.of("scope", SCOPE, "after", "f"));

        for (JsonObject rest : List.of(
                get(search("x").runIn(SCOPE, "f")), get(search("prefix:x").run()))) {
            assertThat(rest.getBoolean("isComplete")).isTrue();
            assertThat(rest.getJsonArray("found")).hasSize(2);
        }
    }

    private NameSearch search(String text) {
        return new NameSearch(
                partitions,
                AccessService.UNRESTRICTED,
                text,
                List.of(NameSearch.Kind.values()),
                new NameSearch.Limits(10, PAGE_SIZE, 3));
    }
}
