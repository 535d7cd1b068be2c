#!/usr/bin/env bash
# picocli: dynamic class data sharing archives omit its classes.
#
# Expected: -XX:ArchiveClassesAtExit archives all classes loaded from the class path, so the next start skips parsing and
#   verification.
# Actual: picocli's class files target Java 5. Java 17 omits such classes and reports this only in a log that is off by default.
# Impact: picocli accounts for much of a short command's class loading, so the archive helps little. A static archive
#   (-Xshare:dump -XX:SharedClassListFile) includes it.
set -euo pipefail

version=4.7.7
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>$version</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
cat >Finding.java <<'JAVA'
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(name = "finding")
public class Finding implements Runnable {
    public static void main(String[] args) {
        new CommandLine(new Finding()).execute(args);
    }

    @Override
    public void run() {}
}
JAVA
mkdir classes
javac -proc:none -d classes -cp lib/picocli-$version.jar Finding.java
(cd classes && jar -cf ../finding.jar .)
classes=finding.jar:lib/picocli-$version.jar
archive=(-Xlog:cds=off -Xlog:cds+dynamic=off)

# count_classes [JVM_OPTION]...   counts the picocli classes loaded from the archive and from the jar
count_classes() {
  java "$@" "${archive[@]}" -Xlog:class+load -cp "$classes" Finding >log
  echo "$(grep 'picocli\.' log | grep -c 'shared objects file' || true) archived, $(grep 'picocli\.' log | grep -c 'picocli-.*jar' || true) parsed"
}

java -XX:ArchiveClassesAtExit=atexit.jsa "${archive[@]}" -cp "$classes" Finding
java -Xshare:off -XX:DumpLoadedClassList=list -cp "$classes" Finding
java -Xshare:dump -XX:SharedClassListFile=list -XX:SharedArchiveFile=fromlist.jsa -Xlog:disable -cp "$classes" >dump 2>&1
atexit=$(count_classes -XX:SharedArchiveFile=atexit.jsa)
fromlist=$(count_classes -XX:SharedArchiveFile=fromlist.jsa)
echo "picocli $version, $(java -version 2>&1 | head -n 1)"
echo "picocli classes with a dynamic archive: $atexit"
echo "picocli classes with a static archive:  $fromlist"
if [[ $atexit == 0\ archived* && $fromlist != 0\ archived* ]]; then
  echo "Reproduced."
else
  echo "NOT reproduced: the behavior has changed."
  exit 1
fi
