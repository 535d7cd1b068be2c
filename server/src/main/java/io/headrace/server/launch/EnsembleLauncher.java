/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.ZooKeeperMember;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.health.BookieHealthServer;
import io.headrace.server.health.CertificateMonitor;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.SettingsException;
import io.headrace.server.storage.DataDirectory;
import io.vertx.core.json.JsonObject;
import java.net.BindException;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Starts the bundled bookie and ZooKeeper server, which are intended for small clusters. */
public final class EnsembleLauncher {
    private static final Pattern SERVER = Pattern.compile("([1-9][0-9]{0,2})=([^:,\\s]+:[0-9]+:[0-9]+)");

    private EnsembleLauncher() {}

    /**
     * Starts a bookie and blocks until it is serving.
     *
     * @throws StartException if startup fails
     */
    static Server<JsonObject> startBookie(Settings settings, int port) {
        String zooKeeper = settings.get(Settings.ZOOKEEPER)
                .orElseThrow(() -> new SettingsException(
                        "the ZooKeeper address is required; specify it with --" + Settings.ZOOKEEPER.name()));
        InetAddress host = settings.get(Settings.HOST);
        String advertised = ListenerConfig.of(settings).advertised();
        BookieOptions options = new BookieOptions(
                settings.get(Settings.DATA),
                zooKeeper,
                host,
                advertised,
                port,
                ClusterSecurity.ofServer(settings),
                settings.get(Settings.BOOKIE_TIMEOUT),
                settings.get(Settings.ZONE).of(advertised));
        return Server.start(started -> {
            BookieMember bookie =
                    started.add("bookie", BookieMember.start(options, EnsembleLauncher::halt), BookieMember::close);
            CertificateMonitor certificates =
                    new CertificateMonitor(settings.timing().clock());
            if (options.certificate().isPresent()) {
                certificates.watch(options.certificate().get());
            }
            BookieHealthServer health = started.add(
                    "health", new BookieHealthServer(bookie::report, certificates), BookieHealthServer::stop);
            return new JsonObject()
                    .put("bookie", new Endpoint(advertised, port).toString())
                    .put("http", new Endpoint(advertised, listen(health, options, settings)).toString());
        });
    }

    /** Several bookies can share a machine, and must keep starting with only different values of {@code --port}. */
    private static int listen(BookieHealthServer health, BookieOptions options, Settings settings)
            throws InterruptedException {
        try {
            return health.listen(options.host(), settings.get(Settings.BOOKIE_HTTP_PORT), options.certificate());
        } catch (StartException e) {
            if (!settings.isDefault(Settings.BOOKIE_HTTP_PORT) || !(e.getCause() instanceof BindException)) {
                throw e;
            }
            return health.listen(options.host(), 0, options.certificate());
        }
    }

    /**
     * Starts a ZooKeeper server and blocks until it is listening.
     *
     * @param id this server's ID in {@code servers}
     * @param servers the ensemble members as {@code 1=host:port:port,2=...}, or empty for a single server
     * @throws StartException if startup fails
     */
    public static Server<JsonObject> startZooKeeper(Settings settings, int port, int id, String servers) {
        Map<Integer, String> parsed = parse(servers);
        if (!parsed.isEmpty() && !parsed.containsKey(id)) {
            throw CommandException.badUsage("--id " + id + " does not match any entry in --servers");
        }
        InetAddress host = requireSpecificHost(settings);
        Optional<ProcessCertificate> certificate = ClusterSecurity.ofServer(settings);
        return Server.start(started -> {
            started.add(
                    "data directory", DataDirectory.open(settings.get(Settings.DATA), "myid"), DataDirectory::close);
            ZooKeeperMember.start(
                    settings.get(Settings.DATA), host, port, id, parsed, certificate, EnsembleLauncher::halt);
            return new JsonObject().put("zookeeper", new Endpoint(host.getHostAddress(), port).toString());
        });
    }

    /** Returns the lowest ID that {@code servers} gives to a host, or 1 if there is none. */
    static int idOf(String host, String servers) {
        return parse(servers).entrySet().stream()
                .filter(server -> server.getValue().startsWith(host + ":"))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(1);
    }

    /** Does not suggest a restart, which is no remedy for a server that has been replaced. */
    private static void halt(String reason) {
        FatalErrorHandler.halt("Fatal error: " + reason + "; halting the process");
    }

    private static InetAddress requireSpecificHost(Settings settings) {
        InetAddress host = settings.get(Settings.HOST);
        if (host.isAnyLocalAddress()) {
            throw new SettingsException(Settings.HOST.name() + " is " + host.getHostAddress()
                    + ", which other machines cannot connect to; use a specific address of this machine");
        }
        var unused = ListenerConfig.of(settings);
        return host;
    }

    private static Map<Integer, String> parse(String servers) {
        Map<Integer, String> parsed = new TreeMap<>();
        for (String server : servers.isEmpty() ? new String[0] : servers.split(",", -1)) {
            Matcher matcher = SERVER.matcher(server.strip());
            if (!matcher.matches()) {
                throw CommandException.badUsage("invalid --servers entry \"" + server
                        + "\"; expected ID=HOST:PORT:PORT, such as 1=zk1:2888:3888");
            }
            parsed.put(Integer.parseInt(matcher.group(1)), matcher.group(2));
        }
        return parsed;
    }
}
