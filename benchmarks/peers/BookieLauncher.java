/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.ZooKeeperMember;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Runs ZooKeeper and a bookie in one process for comparison benchmarks, configured as in a Headrace cluster. Arguments:
 * the data directory, the ZooKeeper port and the bookie port.
 */
public final class BookieLauncher {
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        InetAddress host = InetAddress.getByName("127.0.0.1");
        int port = Integer.parseInt(arguments[1]);
        String zooKeeper = "127.0.0.1:" + port;
        ZooKeeperMember.start(
                directory.resolve("zookeeper"), host, port, 1, Map.of(), Optional.empty(), System.err::println);
        BookieOptions options = new BookieOptions(
                directory.resolve("bookie"), zooKeeper, host, "127.0.0.1", Integer.parseInt(arguments[2]));
        try (BookieMember bookie = BookieMember.start(options, System.err::println)) {
            System.out.println("UP " + zooKeeper);
            Thread.currentThread().join();
        }
    }
}
