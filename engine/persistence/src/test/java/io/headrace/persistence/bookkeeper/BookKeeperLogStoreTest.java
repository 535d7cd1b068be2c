/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Frame;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.testkit.log.LogStoreContract;
import io.headrace.tiering.compression.CompressionPolicy;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.bookkeeper.client.AsyncCallback;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
class BookKeeperLogStoreTest extends LogStoreContract {
    @TempDir
    private static Path directory;

    private static TestEnsemble ensemble;
    private static BookKeeperLogStore store;

    /** Rolls over about every 10 frames. */
    private static BookKeeperLogStore rolling;

    @BeforeAll
    static void start() throws InterruptedException {
        ensemble = TestEnsemble.start(directory);
        LogOptions options = LogOptions.of(ensemble.connectString());
        store = BookKeeperLogStore.connect(options);
        rolling = BookKeeperLogStore.connect(options.withRollBytes(10_000));
    }

    @AfterAll
    static void close() {
        rolling.close();
        store.close();
        ensemble.close();
    }

    @Override
    protected LogStore store() {
        return store;
    }

    @Override
    protected LogStore store(long bytes) {
        return rolling;
    }

    @Test
    void closesClientWhenConnectFails() throws Exception {
        BookKeeper client = new BookKeeper(ensemble.connectString());
        LogOptions unreachable = LogOptions.of("127.0.0.1:1").withTimeouts(1, 1);
        assertThatThrownBy(() -> BookKeeperLogStore.connect(unreachable, () -> client))
                .isInstanceOf(LogException.class);
        assertThatThrownBy(() -> client.createLedger(1, 1, DigestType.CRC32C, new byte[0]))
                .isInstanceOf(BKException.BKClientClosedException.class);
    }

    @Test
    @SuppressWarnings("try") // BookKeeper.close() throws InterruptedException
    void failsOpenWhenClientThrows() throws InterruptedException {
        LogOptions options = LogOptions.of(ensemble.connectString());
        BookKeeperLogStore.ClientFactory clientFactory =
                () -> new BookKeeper(BookKeeperLogStore.configuration(options)) {
                    @Override
                    public void asyncCreateLedger(
                            int ensemble,
                            int writes,
                            int acknowledgements,
                            DigestType digest,
                            byte[] password,
                            AsyncCallback.CreateCallback created,
                            Object context,
                            Map<String, byte[]> properties) {
                        throw new IllegalStateException("injected failure");
                    }
                };
        try (BookKeeperLogStore throwing = BookKeeperLogStore.connect(options, clientFactory);
                TestLog log = new TestLog("thrown")) {
            log.assertOpenFails(throwing, LogException.Kind.UNAVAILABLE);
        }
    }

    @Test
    void rollsOverOldLedgerWithoutFurtherAppends() throws InterruptedException {
        LogOptions options = new LogOptions(
                ensemble.connectString(), 1, 1, 1, 1L << 30, 1, 1L << 30, 60_000, 60_000, 30_000, Optional.empty());
        try (BookKeeperLogStore aging = BookKeeperLogStore.connect(options);
                TestLog log = new TestLog("aging", 600_000)) {
            PartitionLog open = log.open(aging);
            log.append(open, 2);
            eventually("the log has a second ledger", () -> ledgerCount(log) == 2);

            log.append(open, 1);
            log.read(log.open(store), 1, 3);
        }
    }

    private static int ledgerCount(TestLog log) {
        LogDescriptorStore.VersionedDescriptor stored =
                log.await(log.call(read -> store.nodes().read(log.partition(), read)));
        return stored.descriptor().ledgers().size();
    }

    /** Frames are 1,000 bytes each, and each read requests 64 KiB. */
    @Test
    void growsReadBatchesUpToByteLimit() {
        try (TestLog log = new TestLog("long")) {
            log.append(log.open(store), 330);
            PartitionLog next = log.open(store);
            assertThat(log.read(next, 1, 330)).isLessThan(15);
            assertThat(log.read(next, 1, 330)).isEqualTo(6);
        }
    }

    @Test
    void readsCompressedEntriesAfterCompressionIsDisabled() throws InterruptedException {
        CompressionPolicy enabled = store.compression();
        long saved = enabled.inputBytes() - enabled.outputBytes();
        PartitionLog log = open(store);
        for (int frame = 1; frame <= 3; frame++) {
            append(log, frame);
        }
        assertThat(enabled.inputBytes() - enabled.outputBytes()).isGreaterThan(saved);

        CompressionPolicy disabled = CompressionPolicy.fixed(false);
        try (BookKeeperLogStore plain =
                BookKeeperLogStore.connect(LogOptions.of(ensemble.connectString()), disabled, store.session())) {
            PartitionLog next = open(plain);
            append(next, 4);
            assertThat(disabled.outputBytes()).isPositive().isEqualTo(disabled.inputBytes());
            assertThatFramesAre(next, 1, 4);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "02000008000000000028b52ffd60000703400000, CORRUPT, does not match its length and checksum",
        "027fffffff00000000, CORRUPT, 2147483647 is not between 1 and 1048576",
        "02, CORRUPT, has only 0 bytes",
        "03, UNSUPPORTED_FORMAT, version 3: the data has a newer format"
    })
    void reportsEntryThatCannotBeDecoded(String hex, LogException.Kind kind, String reason) {
        PartitionLog log = open();
        append(log, 1);
        await(appendAsync(log, 2, HexFormat.of().parseHex("48524652" + hex)));
        append(log, 3);
        assertFails(kind, () -> readBatch(log, 2, 1));
        assertThatThrownBy(() -> readBatch(log, 1, 1 << 20))
                .hasMessageContainingAll("frame 2 of log " + partition, reason);
        assertThatFramesAre(log, 3, 3);
    }

    /** The small frames make the reader request all 200 MiB of zeros at once, because they take only a few KiB. */
    @Test
    void recoversLogOfZerosWithinReadLimit() {
        PartitionLog log = open();
        byte[] zeros = new byte[Frame.MAX_BYTES];
        for (long frame = 1; frame <= 454; frame++) {
            CompletableFuture<Done> appended = appendAsync(log, frame, frame <= 254 ? new byte[10] : zeros);
            if (frame % 16 == 454 % 16) {
                await(appended);
            }
        }
        PartitionLog next = open();
        assertThat(next.nextFrame()).isEqualTo(455);
        for (long frame = 1; frame < next.nextFrame(); ) {
            List<byte[]> batch = readBatch(next, frame, 4 * Frame.MAX_BYTES);
            assertThat(batch.stream().mapToInt(bytes -> bytes.length).sum()).isLessThanOrEqualTo(4 * Frame.MAX_BYTES);
            frame += batch.size();
        }
    }
}
