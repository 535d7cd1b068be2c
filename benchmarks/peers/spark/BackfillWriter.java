/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.client.StreamFormat;
import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Fills the streams that {@code BackfillJob} reads. Arguments: the controller and the number of events per stream. */
public class BackfillWriter {
    public static void main(String[] args) {
        int events = Integer.parseInt(args[1]);
        try (HeadraceClient client = HeadraceClient.connect(URI.create(args[0]))) {
            client.administration().createScope("bench").blockingGet();
            fill(client, "fixed", events, new double[][] {{0, .25, .5, .75, 1}});
            fill(client, "replaced", events, new double[][] {{0, 1}, {0, .25, .5, .75, 1}, {0, .5, 1}, {0, .3, .6, 1}});
            fill(client, "split", events, new double[][] {{0, .5, 1}, {0, .25, .5}, {.5, .75, 1}, {.25, .75}});
        }
    }

    /** Writes an equal share after each scaling, which is given by the bounds of its new segments. */
    private static void fill(HeadraceClient client, String name, int events, double[][] scalings) {
        Administration admin = client.administration();
        StreamName stream = new StreamName("bench", name);
        admin.createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES)).blockingGet();
        for (double[] bounds : scalings) {
            Set<Long> replaced = admin.currentSegments(stream).blockingGet().stream()
                    .filter(segment -> segment.low() >= bounds[0] && segment.high() <= bounds[bounds.length - 1])
                    .map(StreamSegment::id)
                    .collect(Collectors.toSet());
            List<KeyRange> ranges = IntStream.range(1, bounds.length)
                    .mapToObj(i -> new KeyRange(bounds[i - 1], bounds[i]))
                    .toList();
            admin.scale(stream, replaced, ranges).blockingAwait();
            Flowable<String> values = Flowable.range(0, events / scalings.length)
                    .map(i -> "{\"k\":" + i % 1000 + ",\"text\":\"" + randomText(220) + "\"}");
            client.writer(stream, Serializers.utf8())
                    .writeAll(values, value -> value.substring(0, value.indexOf(',')))
                    .blockingAwait();
        }
    }

    private static String randomText(int length) {
        byte[] bytes = new byte[length * 3 / 4];
        ThreadLocalRandom.current().nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }
}
