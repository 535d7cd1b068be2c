/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.Ends;
import io.headrace.mirror.Ends.Place;
import io.headrace.server.TestServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests {@code headrace mirror} between two servers and an archive. */
final class MirrorCommandsTest extends CommandTest {
    private static TestServer other;

    @BeforeAll
    static void startOther() {
        other = TestServer.in(data.resolve("other"));
    }

    @AfterAll
    static void endOther() {
        other.close();
    }

    private String places(String from, String to) {
        return " --from " + from + " --to " + to + " " + scope;
    }

    private static String here() {
        return server.controller().toString();
    }

    private static String there() {
        return other.controller().toString();
    }

    private static String backup(String name) {
        return data.resolve(name).toUri().toString();
    }

    private static String[] numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toArray(String[]::new);
    }

    private List<String> read(String stream, String controller) {
        return ok("read " + stream + " --controller " + controller)
                .out()
                .lines()
                .sorted()
                .toList();
    }

    @Test
    void movesEverythingOverAnArchive() {
        String stream = stream("numbers", 2, numbers(0, 100));
        ok("stream scale " + stream + " --segments 3");
        ok(String.join("\n", numbers(100, 200)) + "\n", "write", stream);
        ok("stream create " + scope + "/sealed");
        ok("reader-group create " + scope + "/readers " + stream);
        ok("kvt create " + scope + "/table --key-bytes 2");
        ok("kvt put " + scope + "/table aa first");
        ok("kvt put " + scope + "/table bb second");

        assertThat(ok("mirror" + places(here(), backup("one"))).out()).contains("is in sync for " + scope);
        ok("kvt remove " + scope + "/table aa");
        ok(String.join("\n", numbers(200, 210)) + "\n", "write", stream);
        JsonObject second = ok("mirror -o json" + places(here(), backup("one"))).json();
        assertThat(second.getLong("copied")).isBetween(1L, 1000L);
        ok("mirror" + places(backup("one"), there()));
        assertThat(ok("mirror release" + places(backup("one"), there())).out()).contains("now accepts writes");

        assertThat(read(stream, there())).hasSize(210).isEqualTo(read(stream, here()));
        assertThat(ok("kvt scan " + scope + "/table --controller " + there()).out())
                .contains("second")
                .doesNotContain("first");
        assertThat(ok("reader-group list " + scope + " --controller " + there()).out())
                .contains("readers");
        ok("more\n", "write", stream, "--controller", there());
        assertThat(fails("mirror" + places(backup("one"), there()))).contains("is no mirrored one");
    }

    @Test
    void showsWhatIsMissing() {
        String stream = stream("numbers", 1, numbers(0, 10));
        ok("context add old --controller " + server.controller().getAuthority());
        ok("context add new --controller " + other.controller().getAuthority());
        assertThat(ok("mirror status -o json --measure 1ms" + places("old", "new"))
                        .json()
                        .getLong("missingBytes"))
                .isEqualTo(90);
        assertThat(ok("mirror release" + places(here(), there())).out()).contains("now accepts writes");
        assertThat(read(stream, there())).containsExactly(numbers(0, 10));
    }

    /**
     * The credentials in the environment may belong to the other server. Using them here would fail on the missing
     * password file.
     */
    @Test
    void aContextWithoutALoginDoesNotGetThatOfTheEnvironment() {
        stream("numbers", 1, numbers(0, 10));
        ok("context add open --controller " + server.controller().getAuthority());
        environment.put("HEADRACE_USER", "admin");
        environment.put("HEADRACE_PASSWORD_FILE", data.resolve("missing").toString());
        assertThat(ok("mirror" + places("open", backup("open"))).out()).contains("is in sync for " + scope);
        assertThat(fails("mirror" + places(here(), backup("open")))).contains("password file");
    }

    @Test
    void followsWhatIsMadeAnew() {
        String stream = stream("numbers", 1, numbers(0, 10));
        ok("stream create " + scope + "/gone");
        ok("reader-group create " + scope + "/readers " + stream);
        ok("mirror" + places(here(), backup("anew")));
        ok("stream delete --force " + scope + "/gone");
        ok("reader-group delete " + scope + "/readers");
        ok("stream delete --force " + stream);
        stream("numbers", 2, numbers(10, 15));
        ok("reader-group create " + scope + "/readers " + stream);
        ok("mirror" + places(here(), backup("anew")));
        ok("mirror release" + places(backup("anew"), there()));
        assertThat(read(stream, there())).containsExactly(numbers(10, 15));
        assertThat(ok("stream list " + scope + " --controller " + there()).out())
                .contains("numbers")
                .doesNotContain("gone");
        assertThat(ok("reader-group describe " + scope + "/readers --controller " + there())
                        .out())
                .contains(stream);
    }

    /** A table recreated on either side has different segment IDs than its predecessor. */
    @Test
    void copiesTablesThatHaveTheNameOfADeletedOne() {
        stream("numbers", 1);
        table(2, "old");
        ok("mirror" + places(here(), backup("tables")));
        ok("mirror" + places(backup("tables"), there()));
        ok("kvt delete " + scope + "/table");
        table(3, "new");
        ok("mirror" + places(here(), backup("tables")));
        String entries = entries(here());

        ok("mirror release" + places(backup("tables"), there()));
        assertThat(entries(there())).contains("new").isEqualTo(entries);
        ok("scope delete --recursive " + scope);
        ok("mirror release" + places(backup("tables"), here()));
        assertThat(entries(here())).isEqualTo(entries);
        ok("kvt get " + scope + "/table k3"); // Verifies that the key is in the segment that clients route it to.
    }

    private void table(int partitions, String value) {
        ok("kvt create " + scope + "/table --key-bytes 2 --partitions " + partitions);
        IntStream.range(0, 8).forEach(key -> ok("kvt put " + scope + "/table k" + key + " " + value));
    }

    private String entries(String controller) {
        return ok("kvt scan -o json " + scope + "/table --controller " + controller).jsonLines().stream()
                .map(entry -> entry.getString("key") + "=" + entry.getString("value"))
                .sorted()
                .collect(Collectors.joining(" "));
    }

    @Test
    void repeatsATruncationAtTheBeginningOfAnEpoch() {
        String stream = stream("numbers", 1, numbers(0, 10));
        ok("mirror" + places(here(), backup("truncated")));
        ok("mirror" + places(backup("truncated"), there()));
        ok("stream scale " + stream + " --segments 2");
        ok("stream truncate " + stream + " --before "
                + ok("stream cut " + stream).out().strip());
        ok("kept\n", "write", stream);
        ok("mirror" + places(here(), backup("truncated")));

        ok("mirror release" + places(backup("truncated"), there()));
        assertThat(read(stream, there())).containsExactly("kept");
        ok("scope delete --recursive " + scope);
        ok("mirror release" + places(backup("truncated"), here()));
        assertThat(read(stream, here())).containsExactly("kept");
    }

    @Test
    void addsNothingToABackupOfAnotherHistory() {
        String stream = stream("numbers", 1, "both");
        ok("mirror" + places(here(), backup("monday")));
        ok("lost\n", "write", stream);
        ok("mirror" + places(here(), backup("tuesday")));
        ok("scope delete --recursive " + scope);
        ok("mirror release" + places(backup("monday"), here()));
        ok("written after the restore\n", "write", stream);

        assertThat(fails("mirror" + places(here(), backup("tuesday")))).contains(stream, "not the same on both sides");
        ok("mirror" + places(here(), backup("monday")));
    }

    @Test
    void aBackupFailsIfItsSourceLacksAScalingOfTheArchive() {
        String stream = stream("numbers", 1, "both");
        ok("mirror" + places(here(), backup("before")));
        ok("stream scale " + stream + " --segments 2");
        ok("mirror" + places(here(), backup("scaled")));
        ok("scope delete --recursive " + scope);
        ok("mirror release" + places(backup("before"), here()));
        assertThat(fails("mirror" + places(here(), backup("scaled")))).contains(stream, "this is not the source");
    }

    @Test
    void aRestoreFailsIfAFileIsMissing() throws IOException {
        stream("numbers", 1);
        table(1, "value");
        ok("mirror" + places(here(), backup("damaged")));
        try (Stream<Path> files = Files.walk(data.resolve("damaged"))) {
            for (Path file : files.filter(path -> path.endsWith("1")).toList()) {
                Files.delete(file);
            }
        }
        assertThat(fails("mirror release" + places(backup("damaged"), there()))).contains("it is damaged");
    }

    @Test
    void saysHowToFinishAReleaseThatWasInterrupted() {
        String stream = stream("numbers", 1, numbers(0, 10));
        ok("reader-group create " + scope + "/readers " + stream);
        ok("mirror" + places(here(), backup("interrupted")));
        ok("mirror" + places(backup("interrupted"), there()));
        try (Ends ends = Ends.open(
                new Place.Archive(URI.create(backup("interrupted"))),
                new Place.Server(ClientOptions.of(other.controller())),
                Ends.mirrorOf(backup("interrupted")))) {
            ends.awaitDone(() -> ends.target().release(new StreamName(scope, Names.readerGroupStream("readers"))));
        }

        assertThat(fails("mirror release" + places(backup("interrupted"), there())))
                .contains("--source-lost");
        ok("mirror release --source-lost" + places(backup("interrupted"), there()));
        ok("more\n", "write", stream, "--controller", there());
    }

    /** The data exceeds the size of a single append. */
    @Test
    void copiesMuchAtOnce() {
        String[] lines = IntStream.range(0, 20)
                .mapToObj(number -> Integer.toString(number).repeat(500_000))
                .toArray(String[]::new);
        String stream = stream("large", 1, lines);
        ok("mirror release" + places(here(), there()));
        assertThat(ok("read " + stream + " --controller " + there()).out().lines())
                .containsExactly(lines);
    }

    @Test
    void releasesWhatASealedSourceHad() {
        String stream = stream("numbers", 1, numbers(0, 10));
        ok("mirror release --seal" + places(here(), there()));
        assertThat(message(run("more\n", "write", stream), 1)).contains("sealed");
        ok("more\n", "write", stream, "--controller", there());
        assertThat(read(stream, there())).hasSize(11);
    }

    @Test
    void overwritesNothing() {
        stream("numbers", 1, numbers(0, 10));
        ok("scope create " + scope + " --controller " + there());
        ok("stream create " + scope + "/numbers --controller " + there());
        assertThat(fails("mirror" + places(here(), there())))
                .contains(scope + "/numbers")
                .contains("is no mirrored one");
        assertThat(fails("mirror --from " + here() + " --to " + there() + " nowhere"))
                .contains("nowhere");
        assertThat(fails("mirror" + places(backup("none"), there()))).contains("there is no archive");
        assertThat(isMisused("mirror " + scope)).contains("--from");
        assertThat(isMisused("mirror --from " + here() + " --to " + there() + " _system"))
                .contains("system scopes");
    }
}
