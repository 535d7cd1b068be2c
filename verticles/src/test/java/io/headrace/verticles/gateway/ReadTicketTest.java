/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.AccessControl;
import io.headrace.security.AccessService;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.security.ReadTicket;
import io.headrace.security.Resource;
import io.headrace.verticles.access.TestAccess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReadTicketTest {
    @TempDir
    Path directory;

    private TestAccess access;
    private Principal admin;

    @BeforeEach
    void open() {
        access = new TestAccess(directory);
        admin = access.control
                .authenticate(null, TestAccess.ADMIN)
                .toCompletableFuture()
                .join();
    }

    @AfterEach
    void close() {
        access.close();
    }

    private String ticket(String stream) {
        return access.control
                .issueTicket(admin, Resource.ofSegments("s", stream), Long.MAX_VALUE)
                .text();
    }

    private Principal holder(String stream) {
        return access.control
                .authenticateTicket(ticket(stream))
                .toCompletableFuture()
                .join();
    }

    private List<Operation> allowed(Principal principal, String name) {
        Authorizer authorizer = new Authorizer(access.control, denial -> {});
        return Arrays.stream(Operation.values())
                .filter(operation -> authorizer.isAllowed(principal, operation.on("s", name)))
                .toList();
    }

    @Test
    void allowsOnlyReadingItsStream() {
        assertThat(allowed(holder("t"), "t"))
                .containsExactly(Operation.CONNECT, Operation.USE_API, Operation.READ_STREAM);
        assertThat(allowed(holder("t"), "u")).containsExactly(Operation.CONNECT, Operation.USE_API);
        assertThat(allowed(holder("_RGg"), "g")).containsExactly(Operation.CONNECT, Operation.USE_API);
        assertThat(allowed(AccessService.ANONYMOUS, "t")).containsExactly(Operation.CONNECT);
    }

    @Test
    void isNotInterchangeableWithOtherTokens() {
        String jwt = ticket("t").substring(ReadTicket.PREFIX.length());
        assertThat(access.control.authenticate("Bearer " + ticket("t"))).isCompletedExceptionally();
        assertThat(access.control.authenticate("Node " + jwt)).isCompletedExceptionally();
        assertThat(access.control.resumeSession(jwt, 0)).isEmpty();
        assertThat(access.control.authenticateTicket(ReadTicket.PREFIX
                        + access.control.startSession(admin, 0).text()))
                .isCompletedExceptionally();
    }

    @Test
    void rejectsForeignAndTruncatedTickets(@TempDir Path otherDirectory) {
        String ticket = ticket("t");
        try (TestAccess other = new TestAccess(otherDirectory)) {
            assertThat(other.control.authenticateTicket(ticket)).isCompletedExceptionally();
        }
        for (int length = 0; length < ticket.length() - 1; length++) {
            assertThat(access.control.authenticateTicket(ticket.substring(0, length)))
                    .isCompletedExceptionally();
        }
    }

    @Test
    void expiresByTheServersClock() {
        Duration lifetime = Duration.ofDays(1);
        String ticket = access.control
                .issueTicket(
                        admin,
                        Resource.ofSegments("s", "t"),
                        access.control.clock().millis() + lifetime.toMillis())
                .text();
        Principal holder =
                access.control.authenticateTicket(ticket).toCompletableFuture().join();
        assertThat(allowed(holder, "t")).contains(Operation.READ_STREAM);

        access.advanceClock(lifetime);
        assertThat(allowed(holder, "t")).doesNotContain(Operation.READ_STREAM);
        assertThat(access.control.authenticateTicket(ticket)).isCompletedExceptionally();
    }

    @Test
    void endsWhenItsSigningKeyIsRemoved() throws Exception {
        Principal holder = holder("t");
        AccessControl.rotate(directory.resolve("keys"));
        AccessControl.rotate(directory.resolve("keys"));
        access.control.reloadChangedFiles();
        access.control.reloadChangedFiles();
        assertThat(allowed(holder, "t")).doesNotContain(Operation.READ_STREAM);
    }
}
