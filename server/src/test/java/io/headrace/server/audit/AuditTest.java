/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.headrace.client.HeadraceClient;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.security.AccessService;
import io.headrace.security.AuditEvent;
import io.headrace.security.AuditEvent.Origin;
import io.headrace.security.Permission;
import io.headrace.security.Resource;
import io.headrace.server.TestServer;
import io.headrace.server.audit.AuditQueue.Line;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

final class AuditTest {
    private static final Origin FROM = new Origin(Origin.HTTP, "127.0.0.1");
    private static final AuditEvent CHANGE =
            AuditEvent.changed(FROM, AccessService.UNRESTRICTED, "createScope", Resource.scope("s"));

    private final AuditLog log = new AuditLog("server", InstantSource.system());

    private List<String> fetch() {
        return kinds(log.drain().stream().map(Line::json).toList());
    }

    private static List<String> kinds(List<String> lines) {
        return lines.stream()
                .map(JsonObject::new)
                .map(line -> line.getString("event") + " " + line.getInteger("repeated", 0))
                .toList();
    }

    @Test
    void limitsLoginsOfTicketSubjects() {
        AuditLog visitors = new AuditLog("node", InstantSource.system());
        for (int i = 0; i < 5_000; i++) {
            visitors.add(AuditEvent.login(FROM, AccessService.UNRESTRICTED).withClient("visitor\n" + i, "192.0.2.1"));
        }
        assertThat(visitors.drain()).hasSize(101).first().asString().contains("\"subject\":\"visitor?0\"");
    }

    @Test
    void deduplicatesRepeatedLoginsAndDenials() {
        for (int i = 0; i < 3; i++) {
            log.add(AuditEvent.login(FROM, AccessService.UNRESTRICTED));
            log.add(AuditEvent.denied(FROM, AccessService.ANONYMOUS, "listScopes", Permission.read(Resource.ROOT)));
            log.add(CHANGE);
        }
        assertThat(fetch()).containsExactly("login 0", "refused 0", "changed 0", "changed 0", "changed 0");
        log.rollWindow();
        log.add(AuditEvent.login(FROM, AccessService.UNRESTRICTED));
        assertThat(fetch()).containsExactly("refused 2", "login 0");
    }

    @Test
    void countsDroppedEventsWhenQueueIsFull() {
        int added = 0;
        for (; log.dropped() < 3; added++) {
            log.add(CHANGE);
        }
        List<Line> kept = log.drain();
        assertThat(kept).hasSize(added - 3);
        log.release(kept);
        log.add(CHANGE);
        assertThat(fetch()).hasSize(1);
    }

    @Test
    void keepsAndDeduplicatesEventsOfOthersDuringFlood() {
        Origin flood = new Origin(Origin.HTTP, "192.0.2.1");
        for (int i = 0; i < 40_000; i++) {
            log.add(AuditEvent.loginFailed(flood, "user:" + i, ""));
        }
        long dropped = log.dropped();
        for (int i = 0; i < 3; i++) {
            log.add(AuditEvent.loginFailed(FROM, "user:1", "Authentication failed"));
        }
        log.add(CHANGE);
        assertThat(log.dropped()).isPositive().isEqualTo(dropped);
        assertThat(fetch()).hasSize((int) (40_002 - dropped));
    }

    @Test
    void logsEventsAddedAfterWriterStops() {
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(AuditLog.class);
        logger.setLevel(Level.WARN);
        logged.start();
        logger.addAppender(logged);
        try {
            log.add(CHANGE.inDoubt());
            log.logUnwritten();
        } finally {
            logger.detachAppender(logged);
            logger.setLevel(null);
        }
        assertThat(logged.list).singleElement().asString().contains("\"in-doubt\"", "prn::/scope:s");
    }

    @Test
    void truncatesExpiredEvents(@TempDir Path data) throws InterruptedException {
        try (TestServer server = TestServer.in(data);
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            write(client, Duration.ofDays(1), bytes -> bytes > 0);
            // A negative retention simulates events that expired a minute ago.
            write(client, Duration.ofMinutes(-1), bytes -> bytes == 0);
        }
    }

    @Test
    void writesFileDuringStreamOutageAndFlushesBothOnClose(@TempDir Path directory) throws Exception {
        Path file = Files.createFile(directory.resolve("audit.log"));
        try (TestServer server = TestServer.in(directory.resolve("data"));
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            server.pause();
            AuditWriter writer = new AuditWriter(log, client, Optional.of(file), Duration.ofDays(1));
            try {
                for (int lines = 1; lines <= 2; lines++) {
                    log.add(CHANGE);
                    awaitLines(file, lines);
                }
                server.resume();
                while (streamSize(client) <= 0) {
                    TimeUnit.MILLISECONDS.sleep(20);
                }
                for (int i = 0; i < 3; i++) {
                    log.add(AuditEvent.denied(
                            FROM, AccessService.ANONYMOUS, "listScopes", Permission.read(Resource.ROOT)));
                }
            } finally {
                writer.close(60);
            }
            List<String> lines = Files.readAllLines(file);
            assertThat(kinds(lines)).containsExactly("changed 0", "changed 0", "refused 0", "refused 2");
            List<String> events = client.reader(AuditWriter.STREAM, Serializers.utf8())
                    .until(client.administration().tail(AuditWriter.STREAM).blockingGet())
                    .events()
                    .map(event -> event.value())
                    .toList()
                    .blockingGet();
            assertThat(events).containsAll(lines);
        }
    }

    private static void awaitLines(Path file, int lines) throws IOException, InterruptedException {
        while (Files.readAllLines(file).size() < lines) {
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }

    /** Writes an event and waits until the stream size satisfies the predicate. */
    private void write(HeadraceClient client, Duration retention, LongPredicate isExpected)
            throws InterruptedException {
        log.add(CHANGE);
        AuditWriter writer = new AuditWriter(log, client, Optional.empty(), retention);
        try (writer) {
            while (!isExpected.test(streamSize(client))) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
        }
    }

    /** Returns the size of the audit stream, or -1 if it does not exist. */
    private static long streamSize(HeadraceClient client) {
        return client.reader(AuditWriter.STREAM, Serializers.utf8())
                .ranges()
                .map(SegmentRange::length)
                .reduce(0L, Long::sum)
                .onErrorReturnItem(-1L)
                .blockingGet();
    }
}
