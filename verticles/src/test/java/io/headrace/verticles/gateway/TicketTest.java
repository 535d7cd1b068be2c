/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.headrace.codecs.record.KeySelection;
import io.headrace.security.AccessControl;
import io.headrace.security.AccessService;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.security.Quota;
import io.headrace.security.Ticket;
import io.headrace.security.TicketGrant;
import io.headrace.security.TicketTarget;
import io.headrace.verticles.access.TestAccess;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TicketTest {
    private static final TicketTarget STREAM = new TicketTarget(false, "s", "t", "");
    private static final TicketTarget TABLE = new TicketTarget(true, "s", "t", "");

    @TempDir
    Path directory;

    private TestAccess access;
    private Principal admin;

    @BeforeEach
    void open() {
        access = new TestAccess(directory);
        admin = access.control
                .authenticate(null, TestAccess.ADMIN, "")
                .toCompletableFuture()
                .join();
    }

    @AfterEach
    void close() {
        access.close();
    }

    private String ticket(String stream) {
        return access.control
                .issueTicket(
                        admin, "", Quota.UNLIMITED, 0, List.of(TicketGrant.readStream("s", stream)), Long.MAX_VALUE)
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

    private Principal holder(TicketGrant grant) {
        String ticket = access.control
                .issueTicket(admin, "ann", Quota.UNLIMITED, 0, List.of(grant), Long.MAX_VALUE)
                .text();
        return access.control.authenticateTicket(ticket).toCompletableFuture().join();
    }

    private static ByteBuffer bytes(String text) {
        return StandardCharsets.UTF_8.encode(text);
    }

    @Test
    void allowsWritersNoOtherChanges() {
        assertThat(allowed(holder(new TicketGrant(STREAM, KeySelection.ALL, false, true)), "t"))
                .containsExactly(Operation.CONNECT, Operation.USE_API, Operation.APPEND_STREAM);
        assertThat(allowed(holder(new TicketGrant(TABLE, KeySelection.ALL, false, true)), "t"))
                .containsExactly(Operation.CONNECT, Operation.USE_API, Operation.WRITE_TABLE);
        assertThat(allowed(holder(new TicketGrant(STREAM, KeySelection.ALL, false, true)), "_MARKt"))
                .containsExactly(Operation.CONNECT, Operation.USE_API);
    }

    @Test
    void ignoresPaddingOnlyInTableKeys() {
        Authorizer authorizer = new Authorizer(access.control, denial -> {});
        KeySelection ann = KeySelection.key(bytes("ann"));
        List<KeySelection> requested = List.of(
                ann,
                KeySelection.key(bytes("ann\0")),
                KeySelection.key(bytes("ann\0a")),
                KeySelection.key(bytes("an")),
                KeySelection.prefix(bytes("ann")),
                KeySelection.ALL);
        Principal ofStream = holder(new TicketGrant(STREAM, ann, true, false));
        Principal ofTable = holder(new TicketGrant(TABLE, ann, true, false));

        assertThat(requested)
                .filteredOn(keys -> authorizer.isAllowed(
                        ofStream, Operation.READ_STREAM.on("s", "t").withKeys(keys)))
                .containsExactly(ann);
        assertThat(requested)
                .filteredOn(keys -> authorizer.isAllowed(
                        ofTable, Operation.READ_TABLE.on("s", "t").withKeys(keys)))
                .isEqualTo(requested.subList(0, 2));
    }

    @Test
    void acceptsWholeStreamTicketOfPreviousRelease() throws Exception {
        SignedJWT old = new SignedJWT(
                new JWSHeader(JWSAlgorithm.HS512),
                new JWTClaimsSet.Builder(claimsOf(ticket("t")))
                        .audience("ticket")
                        .build());
        old.sign(new MACSigner(Files.readAllLines(directory.resolve("keys")).get(0)));
        assertThat(allowed(
                        access.control
                                .authenticateTicket(Ticket.PREFIX + old.serialize())
                                .toCompletableFuture()
                                .join(),
                        "t"))
                .containsExactly(Operation.CONNECT, Operation.USE_API, Operation.READ_STREAM);
    }

    private static JWTClaimsSet claimsOf(String ticket) throws ParseException {
        return SignedJWT.parse(ticket.substring(Ticket.PREFIX.length())).getJWTClaimsSet();
    }

    @Test
    void isNotInterchangeableWithOtherTokens() {
        String jwt = ticket("t").substring(Ticket.PREFIX.length());
        assertThat(access.control.authenticate("Bearer " + ticket("t"))).isCompletedExceptionally();
        assertThat(access.control.authenticate("Node " + jwt)).isCompletedExceptionally();
        assertThat(access.control.resumeSession(jwt, 0)).isEmpty();
        assertThat(access.control.authenticateTicket(
                        Ticket.PREFIX + access.control.startSession(admin, 0).text()))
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
                        "",
                        Quota.UNLIMITED,
                        0,
                        List.of(TicketGrant.readStream("s", "t")),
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
