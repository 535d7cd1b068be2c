#!/usr/bin/env bash
# Flink SQL: a filter that compares a BYTES column with several alternatives matches none of the literals.
#
# Expected: "k IN (x'61', x'62')" and "k IS NULL OR k = x'61'" include the row that "k = x'61'" returns.
# Actual: the first returns no rows, and the second only the null row. Comparing DECODE(k, 'UTF-8') with strings works.
# Impact: a query that selects record keys silently drops events, and users suspect the connector.
set -euo pipefail

version=2.3.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
$(for artifact in clients table-api-java-bridge table-runtime table-planner-loader; do
  echo "<dependency><groupId>org.apache.flink</groupId><artifactId>flink-$artifact</artifactId><version>$version</version></dependency>"
done)
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.types.Row;

public class Finding {
    public static void main(String[] args) {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        StreamTableEnvironment sql = StreamTableEnvironment.create(job);
        sql.createTemporaryView("t", job.fromData(
                Types.ROW_NAMED(new String[] {"name", "k"}, Types.STRING, Types.PRIMITIVE_ARRAY(Types.BYTE)),
                Row.of("none", null), Row.of("a", new byte[] {'a'}), Row.of("b", new byte[] {'b'})));

        boolean reproduced = select(sql, "k = x'61'").equals(List.of("a"))
                & select(sql, "k IS NULL OR k = x'61'").equals(List.of("none"))
                & select(sql, "k IN (x'61', x'62')").isEmpty()
                & select(sql, "k IS NULL OR DECODE(k, 'UTF-8') IN ('a', 'b')").size() == 3;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static List<Object> select(StreamTableEnvironment sql, String condition) {
        List<Object> names = new ArrayList<>();
        sql.executeSql("SELECT name FROM t WHERE " + condition).collect().forEachRemaining(row -> names.add(row.getField(0)));
        System.out.println(condition + ": " + names);
        return names;
    }
}
JAVA
echo "Flink $version"
javac -proc:none -cp 'lib/*' Finding.java
timeout 300 java -Djava.io.tmpdir="$work" -cp '.:lib/*' Finding
