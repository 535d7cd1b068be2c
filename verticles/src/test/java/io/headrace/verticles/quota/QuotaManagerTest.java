/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.security.Quota;
import io.headrace.verticles.access.TestAccess;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests quotas in simulated time. */
final class QuotaManagerTest {
    private static final String SITE = "user:site";
    private static final Quota SLOW = new Quota(1_000, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

    private TestAccess access;
    private QuotaManager quotas;
    private long nanos;

    @BeforeEach
    void open(@TempDir Path directory) {
        access = new TestAccess(directory);
        access.setQuotas("site: in=100kB/s out=100kB/s connections=100\nlone: connections=1\n");
        quotas = new QuotaManager(access.control, () -> nanos);
    }

    @AfterEach
    void close() {
        access.close();
    }

    private OwnerUsage connect(String subject, Quota cap) {
        QuotaManager.Admission admission = quotas.connect(new BudgetOwner(SITE, subject), cap);
        assertThat(admission.rejection()).isEmpty();
        return admission.usage();
    }

    private OwnerUsage connect(String subject) {
        return connect(subject, Quota.UNLIMITED);
    }

    private int connectUntilRejected(String subject) {
        int count = 0;
        while (quotas.connect(new BudgetOwner(SITE, subject), Quota.UNLIMITED).isAllowed()) {
            count++;
        }
        return count;
    }

    private void advance(int seconds) {
        for (int i = 0; i < seconds * 10; i++) {
            nanos += TimeUnit.MILLISECONDS.toNanos(100);
            quotas.refill();
        }
    }

    /** Queues 10 MB, and returns the counter of granted bytes. */
    private static AtomicLong upload(OwnerUsage usage, int size) {
        AtomicLong granted = new AtomicLong();
        for (int i = 0; i < 10_000_000 / size; i++) {
            usage.in.acquire(size, permit -> granted.addAndGet(size));
        }
        return granted;
    }

    @Test
    void letsAccountUseItsWholeQuota() {
        AtomicLong sent = upload(connect(""), 1_000);
        advance(20);
        assertThat(sent).hasValueBetween(2_000_000, 2_150_000);
        assertThat(connectUntilRejected("")).isEqualTo(99);
    }

    @Test
    void dividesRateEquallyWhateverTheRequestSize() {
        AtomicLong ann = upload(connect("ann"), 100_000);
        AtomicLong bob = upload(connect("bob"), 1_000);
        advance(60);
        assertThat(ann).hasValueBetween(2_900_000, 3_300_000);
        assertThat(bob).hasValueBetween(2_900_000, 3_100_000);
    }

    @Test
    void delaysOnlySubjectThatCausedTraffic() {
        OwnerUsage ann = connect("ann");
        ann.recordScanned(100_000_000);
        OwnerUsage bob = connect("bob");
        bob.recordOutbound(500);
        assertThat(ann.acquireOutbound().isGranted()).isFalse();
        assertThat(ann.describeDelay()).isEqualTo("outbound quota exceeded for user:site/ann (limit: 100000 B/s)");
        assertThat(bob.acquireOutbound().isGranted()).isTrue();
    }

    @Test
    void limitsIssuerThatUsesNewSubjectForEachRequest() {
        int requests = 0;
        while (nanos < TimeUnit.SECONDS.toNanos(100) && requests < 1_000) {
            OwnerUsage subject = connect("s" + requests++);
            Permit permit = subject.acquireOutbound();
            while (!permit.isGranted()) {
                advance(1);
            }
            subject.recordOutbound(100_000);
            subject.removeConnection();
        }
        assertThat(requests).isBetween(100, 111);
        assertThat(connect("").acquireOutbound().isGranted()).isTrue();
    }

    @Test
    void keepsConnectionsForOtherSubjectsAndIssuer() {
        assertThat(connectUntilRejected("ann")).isEqualTo(50);
        int others = 0;
        for (int i = 0; i < 100; i++) {
            others += connectUntilRejected("s" + i);
        }
        assertThat(others).isEqualTo(38);
        assertThat(connectUntilRejected("")).isEqualTo(12);
    }

    @Test
    void appliesRateOfTicketAcrossReconnects() {
        OwnerUsage ann = connect("ann", SLOW);
        ann.recordInbound(100_000);
        ann.removeConnection();
        advance(95);
        Permit permit = connect("ann", SLOW).acquireInbound(1);
        assertThat(permit.isGranted()).isFalse();
        advance(5);
        assertThat(permit.isGranted()).isTrue();
    }

    @Test
    void stopsVisitingIdleOwnersAndForgetsDisconnectedOnes() {
        OwnerUsage ann = connect("ann");
        ann.recordInbound(500_000);
        OwnerUsage bob = connect("bob");
        bob.recordInbound(500_000);
        bob.removeConnection();
        advance(60);
        assertThat(quotas.activeOwners()).isEmpty();
        assertThat(quotas.owners()).containsExactly(ann);
        ann.removeConnection();
        assertThat(quotas.owners()).isEmpty();
    }

    @Test
    void countsSharedGrpcConnectionForEachAccount() {
        Channel shared = new EmbeddedChannel();
        Channel other = new EmbeddedChannel();
        for (String account : List.of(SITE, "user:lone", "user:lone")) {
            assertThat(quotas.admitCall(shared, account, 1)).isEmpty();
        }
        assertThat(quotas.admitCall(other, "user:lone", 1)).contains("limit: 1");
        shared.close();
        assertThat(quotas.admitCall(other, "user:lone", 1)).isEmpty();
    }
}
