/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.benchmarks.BenchmarkDriver;
import io.headrace.benchmarks.BenchmarkRunner;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.api.DigestType;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;

/**
 * Benchmark driver that adds entries directly with the BookKeeper client. Takes the arguments of {@link BenchmarkRunner},
 * with the ZooKeeper address as the server.
 */
public final class BookKeeperDriver implements BenchmarkDriver {
    private final BookKeeper client;
    private WriteHandle ledger;

    private BookKeeperDriver(BookKeeper client) {
        this.client = client;
    }

    public static void main(String[] arguments) throws Exception {
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri("zk+hierarchical://" + arguments[1] + "/ledgers");
        BenchmarkRunner.of(new BookKeeperDriver(new BookKeeper(configuration)), arguments).runAndExit();
    }

    @Override
    public void open(String stream, int segments) throws Exception {
        ledger = client.newCreateLedgerOp()
                .withEnsembleSize(1)
                .withWriteQuorumSize(1)
                .withAckQuorumSize(1)
                .withDigestType(DigestType.CRC32C)
                .withPassword(new byte[0])
                .withCustomMetadata(Map.of())
                .execute()
                .get();
    }

    @Override
    public Writer writer() {
        WriteHandle open = ledger;
        return (key, event, acknowledged) -> open.appendAsync(event).whenComplete((entry, failure) -> {
            if (failure != null) {
                BenchmarkDriver.fail(failure);
            }
            acknowledged.run();
        });
    }

    @Override
    public void read(Consumer<byte[]> events) {
        throw new UnsupportedOperationException("reads are not supported");
    }
}
