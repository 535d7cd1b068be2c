/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.List;
import java.util.Map;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.streaming.api.lineage.LineageDatasetFacet;
import org.apache.flink.streaming.api.lineage.SourceLineageVertex;

/** What a job reads, for tools that draw where data comes from: each stream, or the pattern, at the address of the controller. */
public record SourceLineage(Boundedness boundedness, List<LineageDataset> datasets) implements SourceLineageVertex {

    /** A stream as a data set. */
    private record Stream(String namespace, String name) implements LineageDataset {
        @Override
        public Map<String, LineageDatasetFacet> facets() {
            return Map.of();
        }
    }

    public SourceLineage {
        datasets = List.copyOf(datasets);
    }

    /** Of a source with these settings. */
    public static SourceLineage of(SourceSettings settings) {
        String controller = settings.connection().controller();
        String namespace = "headrace" + controller.substring(Math.max(0, controller.indexOf("://")));
        List<String> names = settings.streams().isEmpty() ? List.of(settings.streamPattern()) : settings.streams();
        return new SourceLineage(
                settings.end() == null ? Boundedness.CONTINUOUS_UNBOUNDED : Boundedness.BOUNDED,
                names.stream()
                        .<LineageDataset>map(name -> new Stream(namespace, name))
                        .toList());
    }
}
