/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import io.headrace.engine.segments.LoadOptions;
import io.headrace.security.Level;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.net.ConnectionLimit;
import io.headrace.verticles.net.Endpoint;
import java.io.IOException;
import java.io.Reader;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings in force. The command line wins over the environment, that over the configuration file, that over the
 * defaults.
 */
public final class Settings {

    /** Who may reach the server. */
    public enum Security {
        /** Only programs on this machine. */
        LOOPBACK,
        /** Everybody who can reach the address: nothing asks who they are. */
        OPEN,
        /** Those with an account or an access token, over encrypted connections. */
        ON
    }

    /** How much goes to the log on standard error. */
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    /** How a line of the log looks. */
    public enum LogFormat {
        TEXT,
        JSON
    }

    public static final Setting<Path> DATA = Setting.directory(
            "data",
            "./data",
            "Where all data is kept. Created when missing; one server at a time may use it. To forget everything,"
                    + " stop the server and delete the directory.");

    public static final Setting<InetAddress> HOST = Setting.host(
            "host",
            "127.0.0.1",
            "Address that all ports listen on. Any address that other machines can reach also needs security=open.");

    public static final Setting<Optional<String>> ADVERTISED_HOST = Setting.text(
            "advertised-host",
            "HOST",
            "a host name or an IP address that clients can reach",
            "Address that clients and other nodes are told to connect to. By default that of host; needed when host is"
                    + " 0.0.0.0 or ::.");

    public static final Setting<Integer> CONTROLLER_PORT =
            Setting.port("controller-port", 9090, "Port of the controller (gRPC), to which clients connect first.");

    public static final Setting<Integer> STORE_PORT = Setting.port(
            "store-port", 12_345, "Port of the segment store (TCP), to which the controller sends clients.");

    public static final Setting<Integer> HTTP_PORT =
            Setting.port("http-port", 10_081, "Port for /health, administration, events, tables and console (HTTP).");

    public static final Setting<Optional<Endpoint>> ADVERTISED_CONTROLLER = Setting.endpoint(
            "advertised-controller",
            "Where clients reach the controller, if that is not advertised-host with controller-port: behind NAT, in a"
                    + " container, in a cloud's network.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_STORE = Setting.endpoint(
            "advertised-store",
            "Where clients reach the segment store, if that is not advertised-host with store-port.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_HTTP = Setting.endpoint(
            "advertised-http", "Where the HTTP port is reached, if that is not advertised-host with http-port.");

    public static final Setting<Security> SECURITY = Setting.choice(
            "security",
            EnumSet.allOf(Security.class),
            Security.LOOPBACK,
            "Who may connect: loopback is this machine only; open is everybody who can reach the address, with no"
                    + " password asked; on asks who they are, checks what they may do, and encrypts.");

    public static final Setting<Optional<Path>> ACCOUNTS = Setting.file(
            "accounts",
            "With security=on: users with their passwords and permissions, in Pravega's format; headrace user changes it. By"
                    + " default security/accounts under data, made at the first start with an administrator; for nodes of a"
                    + " cluster, which all need the same, accounts beside cluster-certificate.");

    public static final Setting<Optional<Path>> SIGNING_KEYS = Setting.file(
            "signing-keys",
            "With security=on: keys that sign the tokens for segment stores, one in each line, the newest first. By default"
                    + " security/signing-keys under data, made at the first start; for nodes of a cluster, which all need the"
                    + " same, signing-keys beside cluster-certificate.");

    public static final Setting<Duration> TOKEN_LIFE = Setting.time(
                    "token-life",
                    Duration.ofSeconds(6),
                    Duration.ofHours(24),
                    Duration.ofMinutes(10),
                    "With security=on: how long clients use a token at segment stores before they get a new one.")
            .withDefaultFor("-1");

    public static final Setting<Level> READERS_NEED = Setting.choice(
            "readers-need",
            EnumSet.of(Level.READ, Level.READ_UPDATE),
            Level.READ,
            "With security=on: the permission that somebody needs on a reader group and on its scope in order to read with the"
                    + " group.");

    public static final Setting<Optional<Path>> TLS_CERTIFICATE = Setting.file(
            "tls-certificate",
            "With security=on: the server's certificate, followed by those of authorities between, in PEM. By default the"
                    + " server makes one, signed by an authority of its own; nodes of a cluster use cluster-certificate.");

    public static final Setting<Optional<Path>> TLS_KEY =
            Setting.file("tls-key", "The private key of tls-certificate, in PEM (PKCS #8).");

    public static final Setting<Optional<Path>> TLS_TRUST = Setting.file(
            "tls-trust", "The authority that has signed tls-certificate, in PEM, for clients on this machine.");

    public static final Setting<Optional<Path>> USERS_TRUST = Setting.file(
            "users-trust",
            "With security=on: authorities, in PEM, that sign certificates of users. Who shows one needs no password. By default"
                    + " the one that headrace user certificate makes.");

    public static final Setting<Optional<String>> OIDC_ISSUER = Setting.text(
            "oidc-issuer",
            "URL",
            "the issuer as it stands in access tokens",
            "With security=on: an OpenID provider whose access tokens are accepted beside accounts.");

    public static final Setting<Optional<String>> OIDC_AUDIENCE = Setting.text(
            "oidc-audience", "NAME", "a name", "The audience that access tokens must have; headrace by default.");

    public static final Setting<Optional<URI>> OIDC_KEYS =
            Setting.https("oidc-keys", "Where the provider has its public keys (jwks_uri).");

    public static final Setting<Optional<Path>> OIDC_RULES = Setting.file(
            "oidc-rules",
            "What access tokens grant, one rule in each line: claim=value:resource,LEVEL;resource,LEVEL.");

    public static final Setting<Duration> AUDIT_LIFE = Setting.time(
            "audit-life",
            Duration.ofHours(1),
            Duration.ofDays(3650),
            Duration.ofDays(90),
            "With security=on: how long it is kept who has logged in, who was refused, and who has changed what; a GiB of it"
                    + " at most. headrace audit prints it.");

    public static final Setting<Optional<Path>> AUDIT_LOG = Setting.file(
            "audit-log",
            "With security=on: a file to which the same is written as well, one JSON object in each line. It grows until"
                    + " somebody moves it away, which he may do at any time.");

    public static final Setting<Integer> CONNECTIONS = Setting.number(
            "connections",
            "N",
            1,
            1_000_000,
            ConnectionLimit.DEFAULT,
            "Connections that each port takes at a time; more are refused. Each may cost a few hundred kilobytes of direct"
                    + " memory when busy.");

    public static final Setting<Integer> HTTP_MESSAGE_KIB = Setting.number(
            "http-message-kib",
            "N",
            1,
            32 << 10,
            1024,
            "The largest message of a WebSocket, or body of a request over HTTP, in KiB.");

    public static final Setting<Set<String>> HTTP_ORIGINS = Setting.origins(
            "http-origins",
            "Origins of other servers whose web pages may call this one from a browser. Its own pages always may, and"
                    + " so may programs other than browsers.");

    public static final Setting<Integer> SEGMENTS_PARTITIONS = Setting.number(
            "segments-partitions",
            "N",
            1,
            1024,
            4,
            "Number of partitions that store segments. Fixed when a server, or the first node of a cluster, is first started.");

    public static final Setting<Integer> STREAMS_PARTITIONS = Setting.number(
            "streams-partitions",
            "N",
            1,
            64,
            1,
            "Number of partitions that store scopes and streams. Fixed when a server, or the first node of a cluster, is first started.");

    public static final Setting<Integer> CACHE_MIB = Setting.number(
            "cache-mib",
            "N",
            16,
            1 << 20,
            256,
            "Memory for the newest data and for data read back, in MiB, shared by all partitions. It is direct memory:"
                    + " more of it may need a larger -XX:MaxDirectMemorySize in HEADRACE_JAVA_OPTS.");

    public static final Setting<Integer> JOURNAL_MIB = Setting.number(
            "journal-mib",
            "N",
            64,
            1 << 24,
            8192,
            "How large the journal of a single server grows before it gives room back, in MiB; a tenth of the disk at"
                    + " most, unless this is set. Data stays there until then if long-term storage is on the same disk.");

    /** What {@link #TIER2} is if there is to be no long-term storage. */
    public static final URI NO_TIER2 = URI.create("none");

    public static final Setting<Optional<URI>> TIER2 = Setting.uri(
            "tier2",
            List.of("file", "hdfs", "s3"),
            NO_TIER2,
            "Long-term storage, to which data moves from the log: file:///DIR, hdfs://HOST:PORT/DIR?conf=CONFDIR,"
                    + " s3://BUCKET/PREFIX?region=REGION, or s3://BUCKET/PREFIX?endpoint=URL for other storages with"
                    + " the protocol of S3. By default the directory tier2 under data; none leaves all data in the log."
                    + " The storage cannot be changed once it holds data.");

    public static final Setting<Integer> TIER2_LAG_MIB = Setting.number(
            "tier2-lag-mib",
            "N",
            16,
            1 << 24,
            4096,
            "How much data may wait in the log for long-term storage, in MiB, over all partitions; each append counts"
                    + " 256 bytes more. Above that writers wait until some of it has moved. What stays in the journal"
                    + " anyway (journal-mib) does not wait.");

    public static final Setting<Duration> TIER2_DELAY = Setting.time(
            "tier2-delay",
            Duration.ofMillis(1),
            Duration.ofHours(1),
            Duration.ofSeconds(10),
            "After this time data moves from the log to long-term storage, however little it is. With s3 it takes six"
                    + " times as long, for open transactions twelve times. If the storage is on the disk of a single"
                    + " server's journal, data stays there instead until the journal is full, unless this is set.");

    public static final Setting<Integer> SCRUB_RATE_MIB = Setting.number(
            "scrub-rate-mib",
            "N",
            0,
            1 << 16,
            4,
            "Maximum rate at which each node verifies chunks and checkpoints in the background, in MiB per second."
                    + " 0 disables the scrubber; reads still verify checksums.");

    public static final Setting<Duration> SCRUB_PERIOD = Setting.time(
            "scrub-period",
            Duration.ofSeconds(1),
            Duration.ofDays(365),
            Duration.ofHours(24),
            "Minimum time between the starts of two scrubber passes over a partition.");

    public static final Setting<Duration> RETENTION_PERIOD = Setting.time(
            "retention-period",
            Duration.ofSeconds(1),
            Duration.ofHours(24),
            Duration.ofMinutes(30),
            "How often retention policies are applied. A stream is truncated where it ended at an earlier check, or at"
                    + " what its subscribers have read, so some data stays one period longer than the policy says.");

    public static final Setting<Duration> WATERMARK_PERIOD = Setting.time(
            "watermark-period",
            Duration.ofSeconds(1),
            Duration.ofHours(1),
            Duration.ofSeconds(10),
            "How often watermarks are written for streams whose writers note times.");

    public static final Setting<Duration> TRANSACTION_LIFE = Setting.time(
            "transaction-life",
            Duration.ofSeconds(10),
            Duration.ofDays(30),
            Duration.ofHours(24),
            "Longest time that a transaction may stay open, or a thousand times its first lease if that is shorter."
                    + " After that it is aborted, even if its writer still renews its lease.");

    public static final Setting<Duration> TRANSACTION_LEASE = Setting.time(
            "transaction-lease",
            Duration.ofSeconds(10),
            Duration.ofDays(30),
            Duration.ofMinutes(10),
            "Longest lease that a writer may ask for. A transaction is aborted when its lease ends without being renewed."
                    + " After a restart or fail-over of the controller each open transaction gets a lease of this"
                    + " length.");

    public static final Setting<Integer> SCALING_PACE = Setting.number(
            "scaling-pace",
            "N",
            1,
            LoadOptions.MAX_PACE,
            1,
            "How many times faster than usual streams follow their load: every duration of automatic scaling is divided"
                    + " by this. For tests and demonstrations.");

    public static final Setting<Optional<String>> ZOOKEEPER = Setting.text(
            "zookeeper",
            "HOSTS",
            "addresses such as zk1:2181,zk2:2181,zk3:2181",
            "For nodes of a cluster: the ZooKeeper ensemble through which they find each other and their bookies.");

    public static final Setting<Optional<String>> NODE = new Setting<>(
            "node",
            "NAME",
            "",
            "up to 64 letters, digits, dots, _ and -, or nothing",
            "For nodes of a cluster: the name of this one, which must be unique. By default a name is generated and"
                    + " kept in the data directory.",
            Settings::nodeName);

    public static final Setting<Set<Role>> ROLES = Setting.choices(
            "roles",
            Role.class,
            "For nodes of a cluster: the roles of this one. A store keeps and serves data, a controller manages streams"
                    + " and serves the controller's port, a gateway serves administration and events over HTTP. Every"
                    + " node has /health.");

    public static final Setting<Integer> WEIGHT = Setting.number(
            "weight", "N", 1, 100, 1, "For nodes of a cluster: how many partitions this one takes compared to others.");

    public static final Setting<Quorums> BOOKIES = new Setting<>(
            "bookies",
            "E/W/A",
            "3/3/2",
            "three numbers: bookies that a ledger is spread over, copies of each entry, and copies that must be synced"
                    + " before a write is acknowledged",
            "For nodes of a cluster: ensemble size, write quorum and ack quorum of the log in BookKeeper. To go on"
                    + " after the loss of a bookie there must be one more than the first number: with three bookies"
                    + " choose 2/2/2.",
            Quorums::parse);

    public static final Setting<Map<String, String>> BOOKIE_RACKS = Setting.racks(
            "bookie-racks",
            "For nodes of a cluster: the rack, or region and rack, of each host with bookies. The copies of an entry go"
                    + " to different racks where possible. Use the same value on all nodes.");

    public static final Setting<Duration> BOOKIE_TIMEOUT = Setting.time(
            "bookie-timeout",
            Duration.ofSeconds(2),
            Duration.ofMinutes(10),
            Duration.ofSeconds(30),
            "For bookies: timeout of the session with ZooKeeper, and how long after its end the other bookies start to"
                    + " restore the replicas of a missing bookie. Use the same value on all bookies.");

    public static final Setting<Optional<Path>> CLUSTER_CERTIFICATE = Setting.file(
            "cluster-certificate",
            "For all processes of a cluster with security=on, and commands that look at one: the certificate by which the"
                    + " others know this one, and its private key, in one PEM file. headrace cluster certificate makes it.");

    public static final Setting<Optional<Path>> CLUSTER_TRUST = Setting.file(
            "cluster-trust",
            "The authority of all certificates of the cluster's processes, in PEM. It must have signed none for anybody else."
                    + " By default authority.pem beside cluster-certificate.");

    public static final Setting<Duration> SESSION_TIMEOUT = Setting.time(
            "session-timeout",
            Duration.ofSeconds(2),
            Duration.ofMinutes(1),
            Duration.ofSeconds(5),
            "For nodes of a cluster: timeout of the session with ZooKeeper. A node that is silent for this long loses"
                    + " its partitions to others. ZooKeeper allows 2 to 20 of its ticks; with headrace zookeeper that"
                    + " is 2 to 20 s.");

    public static final Setting<Integer> BUS_PORT =
            Setting.port("bus-port", 5702, "For nodes of a cluster: port for the event bus between them.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_BUS = Setting.endpoint(
            "advertised-bus",
            "For nodes of a cluster: where the other nodes reach the event bus of this one, if that is not"
                    + " advertised-host with bus-port.");

    public static final Setting<LogLevel> LOG_LEVEL = Setting.choice(
            "log-level",
            EnumSet.allOf(LogLevel.class),
            LogLevel.INFO,
            "How much is logged to standard error; debug also shows the stack traces of a failed start and of the"
                    + " storage.");

    public static final Setting<LogFormat> LOG_FORMAT = Setting.choice(
            "log-format",
            EnumSet.allOf(LogFormat.class),
            LogFormat.TEXT,
            "How the log looks: lines for people, or one JSON object a line for programs, with timestamp (milliseconds since"
                    + " 1970), level, threadName, loggerName, formattedMessage and throwable, which is null without an exception.");

    /** Every setting, in the order in which help and sample file show them. */
    public static final List<Setting<?>> ALL = List.of(
            DATA,
            HOST,
            ADVERTISED_HOST,
            CONTROLLER_PORT,
            STORE_PORT,
            HTTP_PORT,
            ADVERTISED_CONTROLLER,
            ADVERTISED_STORE,
            ADVERTISED_HTTP,
            SECURITY,
            ACCOUNTS,
            SIGNING_KEYS,
            TOKEN_LIFE,
            READERS_NEED,
            TLS_CERTIFICATE,
            TLS_KEY,
            TLS_TRUST,
            USERS_TRUST,
            OIDC_ISSUER,
            OIDC_AUDIENCE,
            OIDC_KEYS,
            OIDC_RULES,
            AUDIT_LIFE,
            AUDIT_LOG,
            CONNECTIONS,
            HTTP_MESSAGE_KIB,
            HTTP_ORIGINS,
            SEGMENTS_PARTITIONS,
            STREAMS_PARTITIONS,
            CACHE_MIB,
            JOURNAL_MIB,
            TIER2,
            TIER2_LAG_MIB,
            TIER2_DELAY,
            SCRUB_RATE_MIB,
            SCRUB_PERIOD,
            RETENTION_PERIOD,
            WATERMARK_PERIOD,
            TRANSACTION_LIFE,
            TRANSACTION_LEASE,
            SCALING_PACE,
            ZOOKEEPER,
            NODE,
            ROLES,
            WEIGHT,
            BOOKIES,
            BOOKIE_RACKS,
            BOOKIE_TIMEOUT,
            CLUSTER_CERTIFICATE,
            CLUSTER_TRUST,
            SESSION_TIMEOUT,
            BUS_PORT,
            ADVERTISED_BUS,
            LOG_LEVEL,
            LOG_FORMAT);

    /** Those that mean something for nodes of a cluster only. */
    public static final List<Setting<?>> OF_CLUSTER = List.of(
            ZOOKEEPER,
            NODE,
            ROLES,
            WEIGHT,
            BOOKIES,
            BOOKIE_RACKS,
            BOOKIE_TIMEOUT,
            CLUSTER_CERTIFICATE,
            CLUSTER_TRUST,
            SESSION_TIMEOUT,
            BUS_PORT,
            ADVERTISED_BUS);

    /** Those of a server without others. */
    public static final List<Setting<?>> OF_STANDALONE =
            ALL.stream().filter(setting -> !OF_CLUSTER.contains(setting)).toList();

    private record Value(Object value, String text, boolean isDefault) {}

    private final Map<Setting<?>, Value> values;
    private final Map<String, String> environment;

    private Settings(Map<Setting<?>, Value> values, Map<String, String> environment) {
        this.values = values;
        this.environment = environment;
    }

    /**
     * Works out the settings in force.
     *
     * @param commandLine by setting name
     * @param environment all variables of the process, of which those of other programs are ignored
     * @param file the configuration file; null for the one that the environment names, if any
     * @throws SettingsException if a setting is unknown or its value cannot be used
     */
    public static Settings resolve(
            Map<String, String> commandLine, Map<String, String> environment, @Nullable Path file) {
        String named = environment.get(Variables.CONFIG);
        Path source = file == null && named != null && !named.isBlank() ? Path.of(named) : file;
        Map<String, String> fromFile = source == null ? Map.of() : read(source);
        Map<Setting<?>, Value> values = new HashMap<>();
        for (Setting<?> setting : ALL) {
            values.put(setting, resolve(setting, commandLine, environment, fromFile, source));
        }
        return new Settings(values, environment);
    }

    private static Value resolve(
            Setting<?> setting,
            Map<String, String> commandLine,
            Map<String, String> environment,
            Map<String, String> fromFile,
            @Nullable Path file) {
        String text = commandLine.get(setting.name());
        if (text != null) {
            return new Value(setting.parse(text.strip(), "--" + setting.name()), text.strip(), false);
        }
        text = environment.get(setting.variable());
        if (text != null && !Variables.isOfKubernetes(setting.variable(), text)) {
            return new Value(
                    setting.parse(text.strip(), "environment variable " + setting.variable()), text.strip(), false);
        }
        text = fromFile.get(setting.name());
        if (text != null) {
            return new Value(setting.parse(text.strip(), "file " + file), text.strip(), false);
        }
        return new Value(setting.parse(setting.defaultText(), "default"), setting.defaultText(), true);
    }

    /** Checks a node's name here, because the data directory will keep it for good. */
    private static Optional<String> nodeName(String text) {
        if (!text.isEmpty() && !NodeInfo.isId(text)) {
            throw new IllegalArgumentException();
        }
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    private static Map<String, String> read(Path file) {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file, StandardCharsets.UTF_8)) {
            properties.load(reader);
        } catch (NoSuchFileException e) {
            throw new SettingsException(
                    "configuration file " + file + " does not exist: correct --config or " + Variables.CONFIG);
        } catch (IOException e) {
            throw new SettingsException("configuration file " + file + " cannot be read: " + FileProblem.of(e));
        } catch (IllegalArgumentException e) {
            throw new SettingsException("configuration file " + file + " cannot be read: " + e.getMessage()
                    + " (a backslash is written as two)");
        }
        List<String> known = ALL.stream().map(Setting::name).toList();
        Map<String, String> texts = new TreeMap<>();
        properties.stringPropertyNames().forEach(name -> texts.put(name, properties.getProperty(name)));
        for (String name : texts.keySet()) {
            if (!known.contains(name)) {
                String hint = Nearest.name(name, known)
                        .map(near -> "; did you mean \"" + near + "\"?")
                        .orElse("; known are " + String.join(", ", known));
                throw new SettingsException(
                        "configuration file " + file + ": there is no setting \"" + name + "\"" + hint);
            }
        }
        return texts;
    }

    /** The value in force. */
    @SuppressWarnings("unchecked") // resolve() puts under each key what its own parser returned
    public <T> T get(Setting<T> setting) {
        return (T) value(setting).value;
    }

    /** The value in force as it was written. */
    public String text(Setting<?> setting) {
        return value(setting).text;
    }

    /**
     * One line for each variable that is ignored but seems to be meant for Headrace. This is no error, since other programs
     * may have set it.
     */
    public List<String> complaints() {
        return Variables.complaints(environment);
    }

    /** Whether nobody has set it. */
    public boolean isDefault(Setting<?> setting) {
        return value(setting).isDefault;
    }

    private Value value(Setting<?> setting) {
        Value value = values.get(setting);
        if (value == null) {
            throw new IllegalArgumentException(setting.name() + " is not in the table");
        }
        return value;
    }
}
