/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ByteStreamReader;
import io.headrace.client.ConflictException;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.client.TableVersion;
import io.headrace.client.TableView;
import io.headrace.client.WriteResult;
import io.headrace.client.spi.SegmentEvent;
import io.headrace.client.spi.SegmentReader;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.disposables.Disposable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Verifies that the client's Javadoc examples compile by requiring a copy of each in this file. */
final class ExamplesTest {
    private static final Path API = Path.of("../../client-reactive/src/main/java/io/headrace/client");
    private static final Path THIS_FILE =
            Path.of("src", "test", "java", "io", "headrace", "client", "it", "ExamplesTest.java");
    private static final Pattern EXAMPLE = Pattern.compile("<pre>\\{@code(.*?)}</pre>", Pattern.DOTALL);

    static List<Object> table(HeadraceClient client) {
        KeyValueTable<String, String> table =
                client.table(TableName.of("shop/stock"), TableKeySerializer.text(), Serializers.utf8());
        Single<TableVersion> sold = table.get("apple")
                .toSingle()
                .flatMap(entry -> table.putIfVersion("apple", entry.value() + " sold", entry.version()))
                .retry(cause -> cause instanceof ConflictException);
        return List.of(sold);
    }

    static List<Object> view(KeyValueTable<String, String> table) {
        TableView<String, String> prices = new TableView<>();
        Disposable watch = table.watch(TableRange.all()).subscribe(prices::apply, Throwable::printStackTrace);
        return List.of(watch);
    }

    static List<Object> bytes(HeadraceClient client) {
        ByteStreamReader reader = client.byteReader(StreamName.of("shop/film"));
        Flowable<ByteBuffer> all = reader.tailOffset().flatMapPublisher(tail -> reader.bytes(0, tail));
        return List.of(all);
    }

    static List<Object> events(HeadraceClient client) {
        EventReader<String> reader = client.reader(StreamName.of("shop/orders"), Serializers.utf8());
        Flowable<String> all = reader.events().map(Event::value);
        Flowable<String> inParts = reader.ranges().flatMap(reader::events).map(Event::value);
        return List.of(all, inParts);
    }

    static List<Object> records(EventWriter<String> writer, String order) {
        Single<WriteResult> written =
                writer.write(StreamRecord.of(order).withKey("customer-7").withHeader(Header.of("source", "web")));
        return List.of(written);
    }

    static List<Object> group(ReaderGroup group) {
        EventConsumer consumer = group.reader("pod-1", Serializers.utf8()).handle(event -> save(event.value()));
        return List.of(consumer);
    }

    private static Completable save(String value) {
        return Completable.fromSingle(Single.just(value));
    }

    static List<Object> segments(HeadraceClient client) {
        SegmentReader<String> reader = client.segmentReader(Serializers.utf8(), ReaderOptions.defaults());
        reader.add(new SegmentRange(StreamName.of("shop/orders"), 0, 0, Long.MAX_VALUE));
        Flowable<SegmentEvent<String>> all = reader.events();
        return List.of(all);
    }

    @Test
    void compilesAllJavadocExamples() throws IOException {
        String compiled = Files.readString(THIS_FILE).replaceAll("\\s", "");
        List<String> examples = new ArrayList<>();
        try (Stream<Path> sources = Files.list(API)) {
            for (Path source :
                    sources.filter(file -> file.toString().endsWith(".java")).toList()) {
                Matcher matcher = EXAMPLE.matcher(Files.readString(source).replaceAll("(?m)^ *\\* ?", ""));
                while (matcher.find()) {
                    examples.add(matcher.group(1).replaceAll("\\s", ""));
                }
            }
        }
        assertThat(examples)
                .hasSizeGreaterThan(2)
                .allSatisfy(example -> assertThat(compiled).contains(example));
    }
}
