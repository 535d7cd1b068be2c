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
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.name.SegmentName;
import io.headrace.connector.StreamPatterns;
import io.headrace.flink.StartingPosition;
import io.headrace.flink.StoppingPosition;
import io.headrace.flink.source.SegmentLedger.SuccessorSplit;
import io.reactivex.rxjava3.core.Flowable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up streams, starting positions and successors on the server. Methods block and must not be called on the
 * enumerator thread. They throw {@link io.headrace.client.HeadraceException} on failure.
 */
final class SplitDiscoverer {
    private static final Logger LOG = LoggerFactory.getLogger(SplitDiscoverer.class);
    private static final int MAX_CONCURRENT_REQUESTS = 32;

    /**
     * A discovered stream and its initial splits.
     *
     * @param ends the stopping offsets by segment ID, or empty if the source is unbounded
     */
    record DiscoveredStream(String stream, Map<Long, Long> ends, List<SegmentSplit> segments) {}

    /** The segments of a stream that have expired from its history, and the oldest retained segments that follow them. */
    record HistoryGap(String stream, Set<String> expired, List<SegmentSplit> replacements) {}

    /**
     * The result of a successor lookup.
     *
     * @param successors the successors of each finished segment
     * @param currentSegments by stream, the segments that were open for writing afterwards
     */
    record SuccessorLookup(Map<String, List<SuccessorSplit>> successors, Map<String, Set<String>> currentSegments) {}

    private final HeadraceClient client;
    private final Administration administration;
    private final SourceSettings settings;

    SplitDiscoverer(HeadraceClient client, SourceSettings settings) {
        this.client = client;
        this.administration = client.administration();
        this.settings = settings;
    }

    /**
     * Discovers new streams and resolves their starting positions.
     *
     * @param fullyRead the sealed, fully read streams, each with one of its segment IDs. If such a stream was recreated, it
     *     is reported as new.
     */
    List<DiscoveredStream> discover(Set<String> known, Map<String, Long> fullyRead, StartingPosition start) {
        List<DiscoveredStream> discovered = new ArrayList<>();
        for (String stream : settings.streams().isEmpty() ? matchingStreams() : settings.streams()) {
            StreamName name = StreamName.of(stream);
            Long segment = fullyRead.get(stream);
            if (!known.contains(stream)) {
                discovered.add(discover(name, start));
            } else if (segment != null
                    && identity(administration, name)
                            .filter(identity -> identity.isFormerSegment(segment))
                            .isPresent()) {
                discovered.add(discover(name, StartingPosition.earliest()));
            }
        }
        return discovered;
    }

    /** Returns a stream's identity, or empty if the stream does not exist. */
    static Optional<StreamIdentity> identity(Administration administration, StreamName stream) {
        try {
            return Optional.of(administration.identity(stream).blockingGet());
        } catch (NotFoundException e) {
            return Optional.empty();
        }
    }

    /** Returns the error message for a stream that was deleted and recreated. */
    static String streamRecreatedMessage(String stream) {
        return "stream " + stream + " was deleted and recreated after the job read from it. To read the new stream,"
                + " discard this source's state by assigning a new uid and allowing non-restored state";
    }

    private List<String> matchingStreams() {
        return StreamPatterns.find(administration, Pattern.compile(settings.streamPattern()))
                .map(StreamName::toString)
                .sorted()
                .toList()
                .blockingGet();
    }

    private DiscoveredStream discover(StreamName stream, StartingPosition position) {
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes());
        StreamCut requested = reader.from(start(stream, position)).start().blockingGet();
        Map<Long, Long> starts =
                administration.skipExpired(requested).blockingGet().offsets();
        if (!starts.equals(requested.offsets())) {
            reportExpired(stream.toString(), settings);
        }
        Map<Long, Long> ends = ends(stream, reader);
        Map<Long, Double> lows = keyRangeStarts(stream, starts.keySet());
        ReadFrontier frontier = frontier(stream, ends, Map.of());
        List<SegmentSplit> segments = new ArrayList<>();
        ReadFrontier.resultOf(frontier.initialOffsets(starts)).forEach((id, offset) -> {
            SegmentSplit split = split(stream.toString(), id, lows.getOrDefault(id, 0.0), frontier)
                    .withHistory(requested.history());
            segments.add(offset == StreamCut.END_OF_SEGMENT ? split.finishedAt(0) : split.withOffset(offset));
        });
        return new DiscoveredStream(stream.toString(), ends, segments);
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
            return from(stream, groupPositions(group.group()).values());
        }
        return ReadFrom.earliest();
    }

    /** Returns a group's positions: its released cuts if it releases data manually, otherwise its confirmed cuts. */
    private Map<String, StreamCut> groupPositions(String scopedName) {
        StreamName name = StreamName.of(scopedName);
        ReaderGroup group = client.readerGroups(name.scope()).group(name.name());
        Map<String, StreamCut> positions =
                new TreeMap<>(group.describe().blockingGet().confirmedCuts());
        if (group.configuration().blockingGet().retention() == Retention.BY_USER) {
            positions.putAll(group.releasedCuts().blockingGet());
        }
        return positions;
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
                    .orElseThrow(() -> new IllegalArgumentException("boundedBy(...) has no stream cut for " + stream))
                    .offsets();
        }
        return end instanceof StoppingPosition.Time time
                ? reader.from(ReadFrom.time(time.time())).start().blockingGet().offsets()
                : administration.tail(stream).blockingGet().offsets();
    }

    /** Returns the lower bound of each segment's key range. */
    private Map<Long, Double> keyRangeStarts(StreamName stream, Set<Long> segments) {
        Map<Long, Double> lows = new HashMap<>();
        segments(stream, segments).forEach(segment -> lows.put(segment.id(), segment.low()));
        return lows;
    }

    /** Returns the segments of the epochs in which the given ones were created. */
    private List<StreamSegment> segments(StreamName stream, Set<Long> ids) {
        return ids.stream()
                .map(SegmentName::epochOf)
                .distinct()
                .flatMap(epoch -> administration.segments(stream, epoch).blockingGet().stream())
                .distinct()
                .toList();
    }

    private static SegmentSplit split(String stream, long id, double low, ReadFrontier frontier) {
        return new SegmentSplit(SegmentNames.of(stream, id), low, 0, frontier.endOffset(id), false);
    }

    /**
     * Looks up the successors of finished segments.
     *
     * @param finished the qualified names of the finished segments
     * @param open the qualified names of all segments that are unfinished or whose successors are unknown
     * @param ends the stopping offsets of all streams
     */
    SuccessorLookup findSuccessors(
            Collection<String> finished, Collection<String> open, Map<String, Map<Long, Long>> ends) {
        Map<String, List<Long>> openByStream = byStream(open);
        Map<String, List<SuccessorSplit>> successorSplits = new HashMap<>();
        Map<String, Set<String>> currentSegments = new HashMap<>();
        byStream(finished).forEach((stream, ids) -> {
            StreamName name = StreamName.of(stream);
            Map<Long, List<Successor>> prefetched = new HashMap<>();
            ReadFrontier frontier = frontier(name, ends.getOrDefault(stream, Map.of()), prefetched);
            prefetched.putAll(fetchSuccessors(
                    name, ids.stream().filter(id -> !frontier.endsWithin(id)).toList()));
            OptionalLong history = currentHistory(name, ids.get(0));
            List<Long> streamOpenSegments = openByStream.getOrDefault(stream, List.of());
            ids.forEach(id -> successorSplits.put(
                    SegmentNames.of(stream, id),
                    ReadFrontier.resultOf(frontier.successors(id, streamOpenSegments)).stream()
                            .map(successor -> toSuccessorSplit(stream, successor, frontier, history))
                            .toList()));
            currentSegments.put(
                    stream,
                    administration.currentSegments(name).blockingGet().stream()
                            .map(segment -> SegmentNames.of(stream, segment.id()))
                            .collect(Collectors.toSet()));
        });
        return new SuccessorLookup(successorSplits, currentSegments);
    }

    /**
     * Finds the positions in the key space that none of a bounded source's remaining segments crosses.
     *
     * @param known the segments that precede all remaining ones
     * @return the positions by stream
     */
    Map<String, Set<Double>> findBoundaries(Collection<SegmentSplit> known, Map<String, Map<Long, Long>> ends) {
        Map<String, Set<Double>> boundaries = new HashMap<>();
        known.stream()
                .collect(Collectors.groupingBy(split -> SegmentNames.stream(split.splitId())))
                .forEach((stream, splits) -> boundaries.put(
                        stream, findBoundaries(StreamName.of(stream), splits, ends.getOrDefault(stream, Map.of()))));
        return boundaries;
    }

    private Set<Double> findBoundaries(StreamName stream, List<SegmentSplit> known, Map<Long, Long> ends) {
        NavigableSet<Double> boundaries = new TreeSet<>();
        Set<Long> visited = new HashSet<>();
        for (SegmentSplit split : known) {
            boundaries.add(split.low());
            visited.add(SegmentNames.id(split.splitId()));
        }
        boundaries.remove(0.0);
        int lastEpoch =
                ends.keySet().stream().mapToInt(SegmentName::epochOf).max().orElse(Integer.MAX_VALUE);
        try {
            // The known segments overlap if the position is in the middle of a scaling.
            List<StreamSegment> found = segments(stream, visited).stream()
                    .filter(segment -> visited.contains(segment.id()))
                    .toList();
            while (!found.isEmpty() && !boundaries.isEmpty()) {
                found.forEach(segment -> boundaries
                        .subSet(segment.low(), false, segment.high(), false)
                        .clear());
                List<Long> sealed = found.stream()
                        .map(StreamSegment::id)
                        .filter(id -> !ends.containsKey(id))
                        .toList();
                found = fetchSuccessors(stream, sealed).values().stream()
                        .flatMap(List::stream)
                        .map(Successor::segment)
                        .filter(segment -> SegmentName.epochOf(segment.id()) <= lastEpoch && visited.add(segment.id()))
                        .toList();
            }
            return Set.copyOf(boundaries);
        } catch (TruncatedException | NotFoundException e) {
            return Set.of(); // reading reports the loss
        }
    }

    /**
     * Finds the streams in which the job's position has expired. The replacements have no stopping offsets.
     *
     * @param started the segments that make up the position
     * @param referenced all segments whose expiry matters
     */
    List<HistoryGap> findHistoryGaps(Collection<String> started, Collection<String> referenced) {
        Map<String, List<Long>> referencedByStream = byStream(referenced);
        List<HistoryGap> gaps = new ArrayList<>();
        byStream(started).forEach((stream, position) -> {
            StreamName name = StreamName.of(stream);
            Set<Long> next = skipExpired(name, position);
            if (!next.containsAll(position)) {
                List<Long> known = referencedByStream.getOrDefault(stream, position);
                Set<Long> retained = skipExpired(name, known);
                Map<Long, Double> lows = keyRangeStarts(name, next);
                ReadFrontier frontier = frontier(name, Map.of(), Map.of());
                gaps.add(new HistoryGap(
                        stream,
                        known.stream()
                                .filter(id -> !retained.contains(id))
                                .map(id -> SegmentNames.of(stream, id))
                                .collect(Collectors.toSet()),
                        next.stream()
                                .filter(id -> !position.contains(id))
                                .map(id -> split(stream, id, lows.getOrDefault(id, 0.0), frontier))
                                .toList()));
            }
        });
        return gaps;
    }

    private Set<Long> skipExpired(StreamName stream, List<Long> segments) {
        StreamCut cut = new StreamCut(stream, segments.stream().collect(Collectors.toMap(id -> id, id -> 0L)));
        return administration.skipExpired(cut).blockingGet().offsets().keySet();
    }

    /** Reports that the job's position has expired, by throwing or logging as the settings demand. */
    static void reportExpired(String stream, SourceSettings settings) {
        String loss = "data in stream " + stream
                + " was deleted before the job read it: the job's position has expired from the stream's history";
        if (settings.failOnDataLoss()) {
            throw new IllegalStateException(loss + SegmentSplitReader.DATA_LOSS_HINT);
        }
        LOG.warn("Skipping missing data because failOnDataLoss is false; {}", loss);
    }

    private OptionalLong currentHistory(StreamName stream, long segment) {
        ReadFrom anywhere = ReadFrom.cut(new StreamCut(stream, Map.of(segment, 0L)));
        return client.reader(stream, Serializers.bytes())
                .from(anywhere)
                .start()
                .blockingGet()
                .history();
    }

    private static SuccessorSplit toSuccessorSplit(
            String stream, Successor successor, ReadFrontier frontier, OptionalLong history) {
        StreamSegment segment = successor.segment();
        return new SuccessorSplit(
                split(stream, segment.id(), segment.low(), frontier).withHistory(history),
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

    /** Fetches successors concurrently, since one scale operation may replace thousands of segments. */
    private Map<Long, List<Successor>> fetchSuccessors(StreamName stream, List<Long> segments) {
        return Flowable.fromIterable(segments)
                .flatMapSingle(
                        id -> administration.successors(stream, id).map(found -> Map.entry(id, found)),
                        false,
                        MAX_CONCURRENT_REQUESTS)
                .toMap(Map.Entry::getKey, Map.Entry::getValue)
                .blockingGet();
    }

    private ReadFrontier frontier(StreamName stream, Map<Long, Long> ends, Map<Long, List<Successor>> prefetched) {
        return ReadFrontier.blocking(
                id -> {
                    List<Successor> found = prefetched.get(id);
                    return found == null ? administration.successors(stream, id).blockingGet() : found;
                },
                ends);
    }
}
