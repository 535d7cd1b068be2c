/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Administration;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.Successor;
import io.headrace.client.internal.read.SuccessorSearch;
import io.headrace.codecs.name.SegmentName;
import io.headrace.connector.StreamPatterns;
import io.headrace.flink.StartingPosition;
import io.headrace.flink.StoppingPosition;
import io.headrace.flink.source.SegmentLedger.Follower;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Asks the server which streams there are, where to begin, and what follows. Its methods block, so they are not for the enumerator's
 * thread. They fail with {@link io.headrace.client.HeadraceException}.
 */
final class StreamSearch {
    private static final int QUESTIONS_AT_ONCE = 32;

    /**
     * A stream at which reading begins.
     *
     * @param ends where reading ends, by id of the segment; none if it goes on for ever
     */
    record Begun(String stream, Map<Long, Long> ends, List<SegmentSplit> segments) {}

    private final HeadraceClient client;
    private final Administration administration;
    private final SourceSettings settings;

    StreamSearch(HeadraceClient client, SourceSettings settings) {
        this.client = client;
        this.administration = client.administration();
        this.settings = settings;
    }

    /**
     * Finds the streams to read that are not known yet, and where to begin with each.
     *
     * @param read known streams that are sealed and were read to their ends, each with one of its segments. Another stream that has the
     *     name of one of these now is not known
     */
    List<Begun> begin(Set<String> known, Map<String, Long> read, StartingPosition start) {
        List<Begun> begun = new ArrayList<>();
        for (String stream : settings.streams().isEmpty() ? matching() : settings.streams()) {
            StreamName name = StreamName.of(stream);
            Long segment = read.get(stream);
            if (!known.contains(stream)) {
                begun.add(begin(name, start));
            } else if (segment != null
                    && isDeleted(administration, name, segment)
                    && administration.streamExists(name).blockingGet()) {
                begun.add(begin(name, StartingPosition.earliest()));
            }
        }
        return begun;
    }

    /** Whether the stream of a segment was deleted: a stream knows what has followed its segments, also when they are gone. */
    static boolean isDeleted(Administration administration, StreamName stream, long segment) {
        try {
            administration.successors(stream, segment).ignoreElement().blockingAwait();
            return false;
        } catch (NotFoundException e) {
            return true;
        }
    }

    /** What a job fails with if it finds another stream in place of the one that it has read. */
    static String deleted(String stream) {
        return "the stream " + stream + " was deleted since the job has read it, and perhaps created again. To read the"
                + " new one, start the job without the state of this source: give the source another uid, and allow"
                + " non-restored state";
    }

    private List<String> matching() {
        return StreamPatterns.find(administration, Pattern.compile(settings.streamPattern()))
                .map(StreamName::toString)
                .sorted()
                .toList()
                .blockingGet();
    }

    private Begun begin(StreamName stream, StartingPosition position) {
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes());
        Map<Long, Long> starts =
                reader.from(start(stream, position)).start().blockingGet().offsets();
        Map<Long, Long> ends = ends(stream, reader);
        Map<Long, Double> lows = lows(stream, starts.keySet());
        Set<Long> within = new HashSet<>(result(successors(stream, Map.of()).upToEnd(starts, ends.keySet())));
        List<SegmentSplit> segments = new ArrayList<>();
        starts.forEach((id, offset) -> {
            if (within.contains(id)) {
                SegmentSplit split = split(stream.toString(), id, lows.getOrDefault(id, 0.0), ends);
                segments.add(offset == StreamCut.END_OF_SEGMENT ? split.finishedAt(0) : split.at(offset));
            }
        });
        return new Begun(stream.toString(), ends, segments);
    }

    private ReadFrom start(StreamName stream, StartingPosition position) {
        if (position instanceof StartingPosition.Latest) {
            return ReadFrom.latest();
        }
        if (position instanceof StartingPosition.Time time) {
            return ReadFrom.time(time.time());
        }
        if (position instanceof StartingPosition.Cuts cuts) {
            return from(stream, cuts.cuts().stream().map(StreamCut::parse).toList());
        }
        if (position instanceof StartingPosition.Group group) {
            return from(stream, placesOf(group.group()).values());
        }
        return ReadFrom.earliest();
    }

    /** Where a group is: what it has released, if it does so by itself, else where its readers would go on. */
    private Map<String, StreamCut> placesOf(String scopedName) {
        StreamName name = StreamName.of(scopedName);
        ReaderGroup group = client.readerGroups(name.scope()).group(name.name());
        Map<String, StreamCut> places = new TreeMap<>(group.confirmedCuts().blockingGet());
        if (group.configuration().blockingGet().retention() == Retention.BY_USER) {
            places.putAll(group.releasedCuts().blockingGet());
        }
        return places;
    }

    private static ReadFrom from(StreamName stream, Collection<StreamCut> cuts) {
        return cuts.stream()
                .filter(cut -> cut.stream().equals(stream))
                .findFirst()
                .map(ReadFrom::cut)
                .orElse(ReadFrom.earliest());
    }

    private Map<Long, Long> ends(StreamName stream, EventReader<byte[]> reader) {
        StoppingPosition end = settings.end();
        if (end == null) {
            return Map.of();
        }
        if (end instanceof StoppingPosition.Cuts cuts) {
            return cuts.cuts().stream()
                    .map(StreamCut::parse)
                    .filter(cut -> cut.stream().equals(stream))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("boundedBy(...) has no cut for " + stream))
                    .offsets();
        }
        return end instanceof StoppingPosition.Time time
                ? reader.from(ReadFrom.time(time.time())).start().blockingGet().offsets()
                : administration.tail(stream).blockingGet().offsets();
    }

    /** Where the parts of the key space begin that the segments have. */
    private Map<Long, Double> lows(StreamName stream, Set<Long> segments) {
        Map<Long, Double> lows = new HashMap<>();
        segments.stream().map(SegmentName::epochOf).distinct().forEach(epoch -> {
            for (StreamSegment segment : administration.segments(stream, epoch).blockingGet()) {
                lows.put(segment.id(), segment.low());
            }
        });
        return lows;
    }

    private static SegmentSplit split(String stream, long id, double low, Map<Long, Long> ends) {
        long end = ends.getOrDefault(id, StreamCut.END_OF_SEGMENT);
        return new SegmentSplit(
                SegmentNames.of(stream, id), low, 0, end == StreamCut.END_OF_SEGMENT ? Long.MAX_VALUE : end, false);
    }

    /**
     * Finds the segments that take over from finished ones.
     *
     * @param finished full names
     * @param open full names of all segments that are not finished, or whose successors are unknown
     * @param ends of all streams
     */
    Map<String, List<Follower>> follow(
            Collection<String> finished, Collection<String> open, Map<String, Map<Long, Long>> ends) {
        Map<String, List<Long>> openByStream = byStream(open);
        Map<String, List<Follower>> followers = new HashMap<>();
        byStream(finished).forEach((stream, ids) -> {
            Map<Long, Long> endsHere = ends.getOrDefault(stream, Map.of());
            List<Long> passed = ids.stream()
                    .filter(id -> endsHere.getOrDefault(id, StreamCut.END_OF_SEGMENT) == StreamCut.END_OF_SEGMENT)
                    .toList();
            StreamName name = StreamName.of(stream);
            SuccessorSearch search = successors(name, ask(name, passed));
            List<Long> openHere = openByStream.getOrDefault(stream, List.of());
            ids.forEach(id -> followers.put(
                    SegmentNames.of(stream, id),
                    passed.contains(id)
                            ? result(search.of(id, openHere, endsHere.keySet())).stream()
                                    .map(successor -> follower(stream, successor, endsHere))
                                    .toList()
                            : List.of()));
        });
        return followers;
    }

    private static Follower follower(String stream, Successor successor, Map<Long, Long> ends) {
        StreamSegment segment = successor.segment();
        return new Follower(
                split(stream, segment.id(), segment.low(), ends),
                successor.predecessors().stream()
                        .map(id -> SegmentNames.of(stream, id))
                        .toList());
    }

    private static Map<String, List<Long>> byStream(Collection<String> segments) {
        Map<String, List<Long>> ids = new TreeMap<>();
        for (String segment : segments) {
            ids.computeIfAbsent(SegmentNames.stream(segment), absent -> new ArrayList<>())
                    .add(SegmentNames.id(segment));
        }
        ids.values().forEach(list -> list.sort(Comparator.naturalOrder()));
        return ids;
    }

    /** Asks for the successors of many segments side by side: a scaling may replace thousands. */
    private Map<Long, List<Successor>> ask(StreamName stream, List<Long> segments) {
        return Flowable.fromIterable(segments)
                .flatMapSingle(
                        id -> administration.successors(stream, id).map(found -> Map.entry(id, found)),
                        false,
                        QUESTIONS_AT_ONCE)
                .toMap(Map.Entry::getKey, Map.Entry::getValue)
                .blockingGet();
    }

    /** The client's own search, which also copes with cuts that were taken in the middle of a scaling. */
    private SuccessorSearch successors(StreamName stream, Map<Long, List<Successor>> known) {
        return new SuccessorSearch(id -> {
            List<Successor> found = known.get(id);
            return Future.succeededFuture(
                    found == null ? administration.successors(stream, id).blockingGet() : found);
        });
    }

    /** Of a future that is complete, since its questions block. */
    private static <T> T result(Future<T> answer) {
        if (answer.succeeded()) {
            return answer.result();
        }
        throw new IllegalStateException("the successors could not be found", answer.cause());
    }
}
