/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.List;
import java.util.Map;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.streaming.api.lineage.LineageDataset;
import org.apache.flink.streaming.api.lineage.LineageDatasetFacet;
import org.apache.flink.streaming.api.lineage.SourceLineageVertex;

/**
 * Lineage information for a source. Each stream, or the stream pattern, is a dataset in a namespace derived from the
 * controller address.
 */
public record SourceLineage(Boundedness boundedness, List<LineageDataset> datasets) implements SourceLineageVertex {

    /** A stream as a lineage dataset. */
    private record Stream(String namespace, String name) implements LineageDataset {
        @Override
        public Map<String, LineageDatasetFacet> facets() {
            return Map.of();
        }
    }

    public SourceLineage {
        datasets = List.copyOf(datasets);
    }

    /** Creates the lineage for a source with the given settings. */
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
