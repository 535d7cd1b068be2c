#!/usr/bin/env bash
# Pravega client: a multi-stream reader group starts a merged segment too early.
#
# Expected: a merged segment is assigned only after both predecessors have been read.
# Actual: the group tracks predecessors by segment number alone. Finishing segment 1 of one stream completes it for all streams.
# Impact: events with the same key are reordered, and no server can prevent it. Other clients in the group must apply the record
#   identically, or member states diverge.
set -euo pipefail

version=0.13.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.pravega</groupId><artifactId>pravega-client</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
package io.pravega.client.stream.impl; // to apply reader state updates without a server

import io.pravega.client.segment.impl.Segment;
import io.pravega.client.state.Revision;
import io.pravega.client.stream.ReaderGroupConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

public class Finding {
    public static void main(String[] args) {
        SegmentWithRange left = segment("orders", 0, 0, 0.5);
        SegmentWithRange right = segment("orders", 1, 0.5, 1);
        SegmentWithRange merged = segment("orders", 1L << 32 | 2, 0, 1);
        SegmentWithRange unrelated = segment("clicks", 1, 0.5, 1);
        ReaderGroupConfig config = ReaderGroupConfig.builder().stream("shop/orders").stream("shop/clicks").build();
        Map<SegmentWithRange, Long> start = new HashMap<>(Map.of(left, 0L, right, 0L, unrelated, 0L));
        ReaderGroupState group = new ReaderGroupState.ReaderGroupStateInit(config, start, Map.of(), false)
                .create("shop/group", Revision.fromString("shop/_RGgroup/0.#epoch.0:0:0"));
        new ReaderGroupState.AddReader("reader").update(group);
        for (SegmentWithRange segment : List.of(left, right, unrelated)) {
            new ReaderGroupState.AcquireSegment("reader", segment.getSegment()).update(group);
        }

        new ReaderGroupState.SegmentCompleted("reader", left, Map.of(merged, List.of(0L, 1L))).update(group);
        boolean before = reportAssignable(group, merged, "after orders/0 is finished");
        new ReaderGroupState.SegmentCompleted("reader", unrelated, Map.of()).update(group);
        boolean after = reportAssignable(group, merged, "after clicks/1 is finished, but orders/1 is not");
        boolean reproduced = !before && after;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        System.exit(reproduced ? 0 : 1);
    }

    static boolean reportAssignable(ReaderGroupState group, SegmentWithRange merged, String when) {
        boolean assignable = group.getUnassignedSegments().containsKey(merged);
        System.out.println(when + ": the merged segment of orders " + (assignable ? "is assignable" : "is blocked"));
        return assignable;
    }

    static SegmentWithRange segment(String stream, long id, double low, double high) {
        return new SegmentWithRange(new Segment("shop", stream, id), low, high);
    }
}
JAVA
javac -proc:none -cp 'lib/*' -d classes Finding.java
echo "Pravega client $version"
timeout 120 java -cp 'classes:lib/*' io.pravega.client.stream.impl.Finding
