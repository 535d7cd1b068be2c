#!/usr/bin/env bash
# RocksDB for Java: each killed process leaks a 15 MB temporary file.
#
# Expected: the native library is extracted once and reused, or deleted right after loading, as Linux allows.
# Actual: each process extracts it under a new name and deletes it only on a clean exit, not after a kill or
#   -XX:+ExitOnOutOfMemoryError.
# Impact: a crash loop fills /tmp and breaks unrelated programs. NativeLibraryLoader.loadLibrary(DIRECTORY) uses a fixed name, and
#   java.library.path avoids extraction.
set -euo pipefail

version=9.9.3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
cat >Finding.java <<'JAVA'
import org.rocksdb.RocksDB;

public class Finding {
    public static void main(String[] args) {
        RocksDB.loadLibrary();
        if (args.length > 0) {
            Runtime.getRuntime().halt(1); // simulates a kill
        }
    }
}
JAVA
mkdir temporary
count_libraries() {
  find temporary -name 'librocksdbjni*' | wc -l
}
timeout 60 java -Djava.io.tmpdir=temporary -cp 'lib/*' Finding.java
ended=$(count_libraries)
for _ in 1 2 3; do
  timeout 60 java -Djava.io.tmpdir=temporary -cp 'lib/*' Finding.java killed || true
done
killed=$(count_libraries)
echo "RocksDB $version"
echo "extracted libraries after a clean exit: $ended"
echo "extracted libraries after three kills:  $killed, $(du -sm temporary | cut -f 1) MB"
if [ "$ended" = 0 ] && [ "$killed" = 3 ]; then
  echo "Reproduced."
else
  echo "NOT reproduced: the behavior has changed."
  exit 1
fi
