/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.settings;

import io.headrace.codecs.node.Endpoint;
import io.headrace.codecs.node.NodeLimits;
import io.headrace.security.Level;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The effective settings. The order of precedence is command line, environment, configuration file, defaults. */
public final class Settings {

    /** The access control mode. */
    public enum Security {
        /** Accepts local connections only. */
        LOOPBACK,
        /** Accepts all connections without authentication. */
        OPEN,
        /** Requires TLS and an account or access token. */
        ON,
        /** Requires TLS, but no authentication. */
        TLS,
        /** Requires an account or access token, and leaves TLS to a proxy. */
        PROXY;

        /** Returns whether clients must authenticate. */
        public boolean hasAccounts() {
            return this == ON || this == PROXY;
        }

        /** Returns whether the client listeners use TLS. */
        public boolean hasTls() {
            return this == ON || this == TLS;
        }

        /** Returns whether accounts or TLS are enabled, in which case cluster processes use mutual TLS. */
        public boolean isSecured() {
            return hasAccounts() || hasTls();
        }
    }

    /** The verbosity of the log on standard error. */
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG
    }

    /** The format of log messages. */
    public enum LogFormat {
        TEXT,
        JSON
    }

    public static final Setting<Path> DATA = Setting.directory(
            "data",
            "./data",
            "Data directory, created if missing. Only one server may use it at a time. To erase all"
                    + " data, stop the server and delete the directory.");

    public static final Setting<InetAddress> HOST = Setting.host(
            "host",
            "127.0.0.1",
            "Bind address for all listeners. A non-loopback address requires a security mode other than loopback.");

    public static final Setting<Optional<String>> ADVERTISED_HOST = Setting.text(
            "advertised-host",
            "HOST",
            "a host name or IP address that clients can reach",
            "Host advertised to clients and other nodes. Defaults to host; required if host is 0.0.0.0" + " or ::.");

    public static final Setting<Integer> CONTROLLER_PORT =
            Setting.port("controller-port", 9090, "Controller port (gRPC). Clients connect to this port first.");

    public static final Setting<Integer> STORE_PORT = Setting.port(
            "store-port", 12_345, "Segment store port (TCP). The controller directs clients to this port.");

    public static final Setting<Integer> HTTP_PORT =
            Setting.port("http-port", 10_081, "HTTP port for /health, administration, events, tables and the console.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_CONTROLLER = Setting.endpoint(
            "advertised-controller",
            "Controller address advertised to clients, for use behind NAT, in containers or in cloud"
                    + " networks. Defaults to advertised-host and controller-port.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_STORE = Setting.endpoint(
            "advertised-store",
            "Segment store address advertised to clients. Defaults to advertised-host and store-port.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_HTTP =
            Setting.endpoint("advertised-http", "Advertised HTTP address. Defaults to advertised-host and http-port.");

    public static final Setting<Security> SECURITY = Setting.choice(
            "security",
            EnumSet.allOf(Security.class),
            Security.LOOPBACK,
            "Access control mode: loopback accepts local connections only; open accepts all connections"
                    + " without authentication; on enables authentication, authorization and TLS; tls"
                    + " enables only TLS; proxy enables only authentication and authorization, for use behind a"
                    + " TLS-terminating proxy.");

    public static final Setting<Optional<Path>> ACCOUNTS = Setting.file(
            "accounts",
            "With security=on or proxy: file with users, passwords and permissions in Pravega's format, managed"
                    + " with headrace user. Defaults to security/accounts in the data directory, created on first"
                    + " start with an administrator account. A cluster imports it at its first start, by default"
                    + " from accounts next to cluster-certificate.");

    public static final Setting<Optional<Path>> SIGNING_KEYS = Setting.file(
            "signing-keys",
            "With security=on or proxy: file with the keys that sign segment store tokens, one per line, newest"
                    + " first. Defaults to security/signing-keys in the data directory, created on first start."
                    + " A cluster imports it at its first start, by default from signing-keys next to"
                    + " cluster-certificate.");

    public static final Setting<Optional<Path>> QUOTAS = Setting.file(
            "quotas",
            "With security=on or proxy: optional file with the quotas, managed with headrace user quota. Defaults"
                    + " to quotas next to the accounts file. A cluster imports it at its first start.");

    public static final Setting<Duration> TOKEN_TTL = Setting.duration(
                    "token-ttl",
                    Duration.ofSeconds(6),
                    Duration.ofHours(24),
                    Duration.ofMinutes(10),
                    "With security=on or proxy: TTL of segment store tokens, after which clients obtain a new"
                            + " token.")
            .withDefaultAlias("-1");

    public static final Setting<Level> READER_PERMISSION = Setting.choice(
            "reader-permission",
            EnumSet.of(Level.READ, Level.READ_UPDATE),
            Level.READ,
            "With security=on or proxy: permission required on a reader group and its scope to read with that"
                    + " group.");

    public static final Setting<Optional<Path>> TLS_CERTIFICATE = Setting.file(
            "tls-certificate",
            "With security=on or tls: PEM file with the server certificate, followed by any intermediate CA"
                    + " certificates. By default, a standalone server generates a certificate signed by its own"
                    + " CA, and cluster nodes use cluster-certificate.");

    public static final Setting<Optional<Path>> TLS_KEY =
            Setting.file("tls-key", "PEM file with the unencrypted private key for tls-certificate.");

    public static final Setting<Optional<Path>> TLS_TRUST = Setting.file(
            "tls-trust",
            "PEM file with the CA that signed tls-certificate, used by local clients. With"
                    + " security=proxy: the CA of the proxy at the advertised addresses.");

    public static final Setting<Optional<Path>> USERS_TRUST = Setting.file(
            "users-trust",
            "With security=on: PEM file with the CAs that sign user certificates. Users with a valid"
                    + " certificate need no password. Defaults to the CA created by headrace user certificate.");

    public static final Setting<Optional<String>> OIDC_ISSUER = Setting.text(
            "oidc-issuer",
            "URL",
            "the issuer exactly as it appears in access tokens",
            "With security=on or proxy: OpenID provider whose access tokens are accepted in addition to"
                    + " accounts.");

    public static final Setting<Optional<String>> OIDC_AUDIENCE = Setting.text(
            "oidc-audience", "NAME", "a name", "Required audience of access tokens. Defaults to headrace.");

    public static final Setting<Optional<URI>> OIDC_KEYS =
            Setting.https("oidc-keys", "URL of the OpenID provider's public keys (jwks_uri).");

    public static final Setting<Optional<Path>> OIDC_RULES = Setting.file(
            "oidc-rules",
            "File that maps access token claims to permissions, one rule per line:"
                    + " claim=value:resource,LEVEL;resource,LEVEL.");

    public static final Setting<Duration> AUDIT_RETENTION = Setting.duration(
            "audit-retention",
            Duration.ofHours(1),
            Duration.ofDays(3650),
            Duration.ofDays(90),
            "With security=on or proxy: retention period for audit events (logins, denied requests and changes),"
                    + " limited to 1 GiB. View them with headrace audit.");

    public static final Setting<Optional<Path>> AUDIT_LOG = Setting.file(
            "audit-log",
            "With security=on or proxy: file that also receives audit events, one JSON object per line. The file"
                    + " is not rotated automatically, but can be moved at any time.");

    public static final Setting<Integer> CONNECTIONS = Setting.number(
            "connections",
            "N",
            1,
            1_000_000,
            NodeLimits.DEFAULT_CONNECTIONS,
            "Maximum number of concurrent connections to the controller, and to the segment store."
                    + " At the limit, the user with the most connections yields to others. A"
                    + " busy connection may use a few hundred kilobytes of direct memory."
                    + " The default is lowered if the open file limit requires it.");

    public static final Setting<Integer> HTTP_CONNECTIONS = Setting.number(
            "http-connections",
            "N",
            1,
            1_000_000,
            12_000,
            "Maximum number of concurrent HTTP and WebSocket connections. At the limit, the user with the most"
                    + " connections yields to others, and health probes are still served."
                    + " The default is lowered if the open file limit requires it.");

    public static final Setting<Integer> HTTP_MESSAGE_KIB = Setting.number(
            "http-message-kib",
            "N",
            1,
            32 << 10,
            1024,
            "Maximum size of a WebSocket message or HTTP request body, in KiB.");

    public static final Setting<Set<String>> HTTP_ORIGINS = Setting.origins(
            "http-origins",
            "Origins allowed to make cross-origin browser requests (CORS). Same-origin requests and"
                    + " non-browser clients are always allowed.");

    public static final Setting<List<IpSubnetFilterRule>> HTTP_PROXIES = Setting.networks(
            "http-proxies",
            "Reverse proxies and load balancers that are trusted to supply the client's address in X-Forwarded-For."
                    + " The address appears in the audit trail, and identifies a client before it logs in.");

    /** Whether forwarded HTTP requests may log in with a password. */
    public enum ProxyPasswords {
        ALLOW,
        DENY
    }

    public static final Setting<ProxyPasswords> HTTP_PROXY_PASSWORDS = Setting.choice(
            "http-proxy-passwords",
            EnumSet.allOf(ProxyPasswords.class),
            ProxyPasswords.ALLOW,
            "Whether HTTP requests with X-Forwarded-For may log in with a password. Use deny for a public proxy,"
                    + " whose clients then need a ticket or an access token.");

    public static final Setting<Optional<Integer>> SEGMENTS_PARTITIONS = Setting.optionalNumber(
            "segments-partitions",
            1,
            1024,
            "Number of partitions that store segments. Cannot be changed after the first start. Defaults to 4 for a"
                    + " standalone server, and to 24 for a cluster, which suits up to eight nodes. For more, choose"
                    + " three per node of the largest planned size.");

    public static final Setting<Optional<Integer>> STREAMS_PARTITIONS = Setting.optionalNumber(
            "streams-partitions",
            1,
            64,
            "Number of partitions that store scopes and streams. Cannot be changed after the first start."
                    + " Defaults to 3 for a cluster and 1 for a standalone server.");

    public static final Setting<Optional<Integer>> EVENT_LOOPS = Setting.optionalNumber(
            "event-loops",
            1,
            1024,
            "Number of event loops for partitions and segment store connections. Defaults to half the CPUs.");

    public static final int MIN_CACHE_MIB = 16;

    public static final Setting<Optional<Integer>> CACHE_MIB = Setting.optionalNumber(
            "cache-mib",
            MIN_CACHE_MIB,
            1 << 20,
            "Size of the cache for recently written and reloaded data, in MiB, shared by the server's"
                    + " partitions. Defaults to a quarter of the direct memory limit, which follows the machine unless"
                    + " HEADRACE_JAVA_OPTS sets -XX:MaxDirectMemorySize.");

    public static final Setting<Integer> JOURNAL_MIB = Setting.number(
            "journal-mib",
            "N",
            64,
            1 << 24,
            2048,
            "Target size of a standalone server's journal, including files kept for reuse, in MiB. Limited to a"
                    + " tenth of the disk unless set explicitly. Files that only long-term storage retains do not count.");

    public static final Setting<Integer> WRITE_ONCE_KIB = Setting.number(
            "write-once-kib",
            "N",
            0,
            1024,
            2,
            "Minimum average append size, in KiB, at which long-term storage on the journal's disk refers to"
                    + " journal files instead of copying the data. Reading such data later can take one disk read per"
                    + " append, so use 64 on spinning disks and volumes with few IOPS. 0 copies all data.");

    public static final Setting<Optional<URI>> TIER2 = Setting.uri(
                    "tier2",
                    List.of("file", "hdfs", "s3"),
                    "Long-term storage for data moved out of the log: file:///DIR,"
                            + " hdfs://HOST:PORT/DIR?conf=CONFDIR, s3://BUCKET/PREFIX?region=REGION, or"
                            + " s3://BUCKET/PREFIX?endpoint=URL for S3-compatible storage. Defaults to tier2 in the data"
                            + " directory. Once the storage holds data, its contents must move with it.")
            .withRemovedValue(
                    "none",
                    "omit the setting, and a standalone server moves its existing data to tier2 in the data directory");

    public static final Setting<Integer> TIER2_LAG_MIB = Setting.number(
            "tier2-lag-mib",
            "N",
            16,
            1 << 24,
            4096,
            "Maximum backlog of log data awaiting long-term storage, in MiB, across all partitions."
                    + " Each append counts an additional 256 bytes. Writers are blocked while the backlog exceeds"
                    + " this limit.");

    public static final Setting<Duration> TIER2_DELAY = Setting.duration(
            "tier2-delay",
            Duration.ofMillis(1),
            Duration.ofHours(1),
            Duration.ofSeconds(10),
            "Time after which data moves from the log to long-term storage regardless of its size. The"
                    + " delay is multiplied by 6 for s3 and by 12 for open transactions.");

    public static final Setting<Integer> TIER2_INLINE_MIB = Setting.number(
            "tier2-inline-mib",
            "N",
            0,
            1 << 16,
            512,
            "Maximum size of the small writes that are stored in checkpoints instead of separate files, in MiB, divided"
                    + " among all segments partitions. Larger values save files and requests, but slow down restarts and"
                    + " failovers. 0 gives every segment its own files.");

    public static final Setting<CompressionType> COMPRESSION = Setting.choice(
            "compression",
            EnumSet.allOf(CompressionType.class),
            CompressionType.ZSTD,
            "Compression of new data in long-term storage and on bookies. Existing data stays readable with either value.");

    public static final Setting<Integer> SCRUB_RATE_MIB = Setting.number(
            "scrub-rate-mib",
            "N",
            0,
            1 << 16,
            4,
            "Maximum rate at which each node verifies chunks and checkpoints in the background, in MiB per second."
                    + " 0 disables the scrubber; reads still verify checksums.");

    public static final Setting<Duration> SCRUB_PERIOD = Setting.duration(
            "scrub-period",
            Duration.ofSeconds(1),
            Duration.ofDays(365),
            Duration.ofHours(24),
            "Minimum time between the starts of two scrubber passes over a partition. If it is not set, s3 uses 30 days.");

    public static final Setting<Duration> RETENTION_CHECK_INTERVAL = Setting.duration(
            "retention-check-interval",
            Duration.ofSeconds(1),
            Duration.ofHours(24),
            Duration.ofMinutes(30),
            "Interval at which retention policies are applied. A stream is truncated at its tail as of"
                    + " an earlier check, or at the position of its subscribers, so data may be kept one interval"
                    + " longer than the policy specifies.");

    public static final Setting<Duration> WATERMARK_PERIOD = Setting.duration(
            "watermark-period",
            Duration.ofSeconds(1),
            Duration.ofHours(1),
            Duration.ofSeconds(10),
            "Interval at which watermarks are written for streams whose writers report timestamps.");

    public static final Setting<Duration> TRANSACTION_MAX_LIFETIME = Setting.duration(
            "transaction-max-lifetime",
            Duration.ofSeconds(10),
            Duration.ofDays(30),
            Duration.ofHours(24),
            "Maximum lifetime of a transaction, further limited to 1000 times its initial lease. After"
                    + " this time the transaction is aborted, even if its lease is still being renewed.");

    public static final Setting<Duration> TRANSACTION_LEASE = Setting.duration(
            "transaction-lease",
            Duration.ofSeconds(10),
            Duration.ofDays(30),
            Duration.ofMinutes(10),
            "Maximum lease that a writer may request. A transaction is aborted when its lease expires."
                    + " After a controller restart or failover, every open transaction receives a lease of this"
                    + " length.");

    public static final Setting<Integer> SCALING_SPEEDUP = Setting.number(
            "scaling-speedup",
            "N",
            1,
            NodeLimits.MAX_PACE,
            1,
            "Speed-up factor for auto-scaling. All auto-scaling durations are divided by this value."
                    + " Intended for tests and demos.");

    public static final Setting<List<EnsembleMember>> MEMBERS = new Setting<>(
            "members",
            "HOSTS",
            "",
            "host names such as m1,m2,m3, each optionally with its ZooKeeper ports as in m1:2181:2888:3888, or empty",
            "Cluster only: the machines that run ZooKeeper, in the same order on all machines. Further machines"
                    + " join with the same list. Changes the defaults of host, advertised-host and node to this"
                    + " machine's address and name.",
            EnsembleMember::parseList);

    public static final Setting<Optional<Integer>> MEMBER_ID = Setting.optionalNumber(
            "member-id",
            0,
            EnsembleMember.MAX_MEMBERS,
            "Cluster only: the position of this process in members, from 1, or 0 if it is not listed. Needed only"
                    + " if several processes share a machine.");

    /** A part of a cluster that a process can run, in start order. */
    public enum Role {
        ZOOKEEPER,
        BOOKIE,
        NODE;

        /** Returns the name in settings, which is also that of the role's subdirectory. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static final Setting<Set<Role>> ROLES = Setting.choices(
            "roles",
            Role.class,
            "Cluster only: the parts that this process runs. Defaults to all three on a machine in members, to"
                    + " bookie and node on any other, and to node with zookeeper.");

    public static final Setting<Optional<String>> ZOOKEEPER = Setting.text(
            "zookeeper",
            "HOSTS",
            "addresses such as zk1:2181,zk2:2181,zk3:2181",
            "Cluster only: an existing ZooKeeper ensemble to use instead of members.");

    public static final Setting<Optional<String>> NODE = new Setting<>(
            "node",
            "NAME",
            "",
            "up to 64 letters, digits, dots, _ and -, or empty",
            "Cluster only: unique node name. By default, a name is generated and stored in the data" + " directory.",
            Settings::parseNodeName);

    public static final Setting<Integer> WEIGHT = Setting.number(
            "weight",
            "N",
            0,
            100,
            1,
            "Cluster only: this node's share of partitions relative to other nodes. A node with weight 0 only"
                    + " serves clients.");

    public static final Setting<Integer> BALANCE_THRESHOLD = Setting.number(
            "balance-threshold",
            "PERCENT",
            0,
            100,
            50,
            "Cluster only: CPU utilization above which partitions move off a node that has more than its share"
                    + " of the load. 100 disables load balancing. Use the same value on all nodes.");

    public static final Setting<Duration> BALANCE_INTERVAL = Setting.duration(
            "balance-interval",
            Duration.ofMillis(500),
            Duration.ofMinutes(10),
            Duration.ofSeconds(10),
            "Cluster only: time between load reports. An imbalance must last for three reports before partitions"
                    + " move. Use the same value on all nodes.");

    public static final Setting<Duration> FORMAT_UPGRADE_DELAY = Setting.duration(
            "format-upgrade-delay",
            Duration.ofSeconds(1),
            Duration.ofDays(30),
            Duration.ofMinutes(10),
            "Cluster only: time without an older node after which an upgraded cluster enables new stored formats and"
                    + " features. Older nodes can then no longer start. Use the same value on all nodes.");

    public static final Setting<Optional<Quorums>> BOOKIES = new Setting<>(
            "bookies",
            "E/W/A",
            "",
            "three numbers: bookies per ledger, replicas per entry, and replicas that must be synced"
                    + " before a write is acknowledged; or empty",
            "Cluster only: BookKeeper ensemble size, write quorum and ack quorum for the log. To"
                    + " tolerate the loss of a bookie, run at least one more bookie than the ensemble size. The"
                    + " cluster stores the value. A new cluster defaults to 2/2/2, or to 3/3/2 with four or more"
                    + " bookies.",
            text -> text.isEmpty() ? Optional.empty() : Optional.of(Quorums.parse(text)));

    public static final Setting<Integer> BOOKIE_PORT =
            Setting.number("bookie-port", "PORT", 1, 65_535, 3181, "Bookies only: port for nodes and other bookies.");

    public static final Setting<Duration> BOOKIE_TIMEOUT = Setting.duration(
            "bookie-timeout",
            Duration.ofSeconds(2),
            Duration.ofMinutes(10),
            Duration.ofSeconds(30),
            "Bookies only: ZooKeeper session timeout, and the delay after session expiry before other"
                    + " bookies re-replicate a missing bookie's ledgers. Use the same value on all bookies.");

    public static final Setting<Integer> BOOKIE_HTTP_PORT = Setting.port(
            "bookie-http-port",
            3180,
            "Bookies without a node in the same process: port for /health and /metrics. If the default is in use,"
                    + " the bookie selects a free port.");

    public static final Setting<HostZones> ZONE = new Setting<>(
            "zone",
            "ZONE",
            "",
            "a name such as eu-west-1a or east/a, pairs such as m1=a,10.0.0.1=east/a, or empty",
            "Cluster only: availability zone or rack of this bookie or node. Replicas are placed in different zones"
                    + " where possible, one of them in the zone of the node that writes. Of a list of"
                    + " host=zone pairs, each process uses the entry for its advertised host.",
            HostZones::parse);

    public static final Setting<Optional<Path>> CLUSTER_CERTIFICATE = Setting.file(
            "cluster-certificate",
            "PEM file with the certificate and private key that identify this process in a secured"
                    + " cluster. Required by all cluster processes and by commands that inspect the cluster."
                    + " Create it with headrace cluster certificate.");

    public static final Setting<Optional<Path>> CLUSTER_TRUST = Setting.file(
            "cluster-trust",
            "PEM file with the CA that signs all cluster certificates. This CA must not sign any other"
                    + " certificates. Defaults to authority.pem next to cluster-certificate.");

    public static final Setting<Duration> SESSION_TIMEOUT = Setting.duration(
            "session-timeout",
            Duration.ofSeconds(2),
            Duration.ofMinutes(1),
            Duration.ofSeconds(5),
            "Cluster only: ZooKeeper session timeout. If a node is unresponsive for this long, its"
                    + " partitions fail over to other nodes. ZooKeeper limits the value, to 2 to 20 s"
                    + " with the bundled servers.");

    public static final Setting<Integer> BUS_PORT =
            Setting.port("bus-port", 5702, "Cluster only: port for the inter-node event bus.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_BUS = Setting.endpoint(
            "advertised-bus",
            "Cluster only: event bus address advertised to other nodes. Defaults to advertised-host and"
                    + " bus-port.");

    public static final Setting<Optional<String>> INTERNAL_HOST = Setting.text(
            "internal-host",
            "HOST",
            "a host name or IP address that other nodes can reach",
            "Cluster only: host at which other nodes reach store-port, http-port and bookie-port directly, if the"
                    + " advertised addresses belong to a load balancer. The certificate does not need to list it.");

    /** How the event bus locates its members. */
    public enum ClusterManager {
        HAZELCAST,
        ZOOKEEPER
    }

    public static final Setting<ClusterManager> CLUSTER_MANAGER = Setting.choice(
            "cluster-manager",
            EnumSet.allOf(ClusterManager.class),
            ClusterManager.HAZELCAST,
            "Cluster only: hazelcast lets Vert.x applications join the event bus; zookeeper limits it to the"
                    + " nodes. Secured nodes always use zookeeper.");

    public static final Setting<Integer> HAZELCAST_PORT =
            Setting.port("hazelcast-port", 5701, "Cluster only: port for Hazelcast. Secured nodes do not open it.");

    public static final Setting<Optional<Endpoint>> ADVERTISED_HAZELCAST = Setting.endpoint(
            "advertised-hazelcast",
            "Cluster only: Hazelcast address advertised to other nodes and applications. Defaults to"
                    + " advertised-host and hazelcast-port.");

    public static final Setting<Optional<String>> HAZELCAST_CLUSTER_NAME = Setting.text(
            "hazelcast-cluster-name",
            "NAME",
            "any name",
            "Cluster only: Hazelcast cluster name, which must be the same for all nodes and applications."
                    + " Defaults to headrace.");

    public static final Setting<LogLevel> LOG_LEVEL = Setting.choice(
            "log-level",
            EnumSet.allOf(LogLevel.class),
            LogLevel.INFO,
            "Level of the log on standard error. The debug level also shows stack traces for startup"
                    + " failures and storage errors.");

    public static final Setting<LogFormat> LOG_FORMAT = Setting.choice(
            "log-format",
            EnumSet.allOf(LogFormat.class),
            LogFormat.TEXT,
            "Log format: human-readable text, or one JSON object per line with the fields timestamp"
                    + " (epoch milliseconds), level, threadName, loggerName, formattedMessage and throwable (null"
                    + " if there is no exception).");

    /** All settings, in the order shown in the help and the sample file. */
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
            QUOTAS,
            TOKEN_TTL,
            READER_PERMISSION,
            TLS_CERTIFICATE,
            TLS_KEY,
            TLS_TRUST,
            USERS_TRUST,
            OIDC_ISSUER,
            OIDC_AUDIENCE,
            OIDC_KEYS,
            OIDC_RULES,
            AUDIT_RETENTION,
            AUDIT_LOG,
            CONNECTIONS,
            HTTP_CONNECTIONS,
            HTTP_MESSAGE_KIB,
            HTTP_ORIGINS,
            HTTP_PROXIES,
            HTTP_PROXY_PASSWORDS,
            SEGMENTS_PARTITIONS,
            STREAMS_PARTITIONS,
            EVENT_LOOPS,
            CACHE_MIB,
            JOURNAL_MIB,
            WRITE_ONCE_KIB,
            TIER2,
            TIER2_LAG_MIB,
            TIER2_DELAY,
            TIER2_INLINE_MIB,
            COMPRESSION,
            SCRUB_RATE_MIB,
            SCRUB_PERIOD,
            RETENTION_CHECK_INTERVAL,
            WATERMARK_PERIOD,
            TRANSACTION_MAX_LIFETIME,
            TRANSACTION_LEASE,
            SCALING_SPEEDUP,
            MEMBERS,
            MEMBER_ID,
            ROLES,
            ZOOKEEPER,
            NODE,
            WEIGHT,
            BALANCE_THRESHOLD,
            BALANCE_INTERVAL,
            FORMAT_UPGRADE_DELAY,
            BOOKIES,
            BOOKIE_PORT,
            BOOKIE_TIMEOUT,
            BOOKIE_HTTP_PORT,
            ZONE,
            CLUSTER_CERTIFICATE,
            CLUSTER_TRUST,
            SESSION_TIMEOUT,
            BUS_PORT,
            ADVERTISED_BUS,
            INTERNAL_HOST,
            CLUSTER_MANAGER,
            HAZELCAST_PORT,
            ADVERTISED_HAZELCAST,
            HAZELCAST_CLUSTER_NAME,
            LOG_LEVEL,
            LOG_FORMAT);

    /** Settings that apply only to clusters. */
    public static final List<Setting<?>> CLUSTER_ONLY = List.of(
            MEMBERS,
            MEMBER_ID,
            ROLES,
            ZOOKEEPER,
            NODE,
            WEIGHT,
            BALANCE_THRESHOLD,
            BALANCE_INTERVAL,
            FORMAT_UPGRADE_DELAY,
            BOOKIES,
            BOOKIE_PORT,
            BOOKIE_TIMEOUT,
            BOOKIE_HTTP_PORT,
            ZONE,
            CLUSTER_CERTIFICATE,
            CLUSTER_TRUST,
            SESSION_TIMEOUT,
            BUS_PORT,
            ADVERTISED_BUS,
            INTERNAL_HOST,
            CLUSTER_MANAGER,
            HAZELCAST_PORT,
            ADVERTISED_HAZELCAST,
            HAZELCAST_CLUSTER_NAME);

    /** Settings that apply to a standalone server. */
    public static final List<Setting<?>> STANDALONE =
            ALL.stream().filter(setting -> !CLUSTER_ONLY.contains(setting)).toList();

    private record Value(Object value, String text, boolean isDefault) {}

    private final Map<Setting<?>, Value> values;
    private final Map<String, String> environment;
    private final ServerTiming timing;

    private Settings(Map<Setting<?>, Value> values, Map<String, String> environment, ServerTiming timing) {
        this.values = values;
        this.environment = environment;
        this.timing = timing;
    }

    /**
     * Resolves the effective settings.
     *
     * @param commandLine the command-line values by setting name
     * @param environment all environment variables; unrelated ones are ignored
     * @param file the configuration file, or null to use the one specified in the environment, if any
     * @throws SettingsException if a setting is unknown or has an invalid value
     */
    public static Settings resolve(
            Map<String, String> commandLine, Map<String, String> environment, @Nullable Path file) {
        RemovedSettings.checkEnvironment(environment);
        String configVariable = environment.get(EnvVariables.CONFIG);
        Path source =
                file == null && configVariable != null && !configVariable.isBlank() ? Path.of(configVariable) : file;
        Map<String, String> fromFile = source == null ? Map.of() : ConfigFileReader.read(source);
        Map<Setting<?>, Value> values = new HashMap<>();
        for (Setting<?> setting : ALL) {
            values.put(setting, resolve(setting, commandLine, environment, fromFile, source));
        }
        return new Settings(values, environment, ServerTiming.DEFAULT);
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
        if (text != null && !EnvVariables.isSetByKubernetes(setting.variable(), text)) {
            return new Value(
                    setting.parse(text.strip(), "environment variable " + setting.variable()), text.strip(), false);
        }
        text = fromFile.get(setting.name());
        if (text != null) {
            return new Value(setting.parse(text.strip(), "file " + file), text.strip(), false);
        }
        return new Value(setting.parse(setting.defaultText(), "default"), setting.defaultText(), true);
    }

    /** Validates the node name early because it is stored permanently in the data directory. */
    private static Optional<String> parseNodeName(String text) {
        if (!text.isEmpty() && !NodeLimits.isValidId(text)) {
            throw new IllegalArgumentException();
        }
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    /** Returns a copy with another clock or other internal intervals. */
    public Settings withTiming(ServerTiming newTiming) {
        return new Settings(values, environment, newTiming);
    }

    /**
     * Returns a copy with another value for one setting.
     *
     * @throws SettingsException if the value is invalid
     */
    public Settings with(Setting<?> setting, String text) {
        Map<Setting<?>, Value> changed = new HashMap<>(values);
        changed.put(setting, new Value(setting.parse(text, "--" + setting.name()), text, false));
        return new Settings(changed, environment, timing);
    }

    /** Returns the ZooKeeper connect string of a cluster, or empty for a standalone server. */
    public Optional<String> zooKeeper() {
        return get(ZOOKEEPER)
                .or(() ->
                        Optional.of(EnsembleMember.connectString(get(MEMBERS))).filter(text -> !text.isEmpty()));
    }

    /**
     * Returns the ZooKeeper connect string.
     *
     * @throws SettingsException if the settings name no cluster
     */
    public String requireZooKeeper() {
        return zooKeeper()
                .orElseThrow(() -> new SettingsException(
                        "no cluster is specified: set --members HOST,... or --zookeeper HOST:PORT,..."));
    }

    public ServerTiming timing() {
        return timing;
    }

    /** Returns the effective value. */
    @SuppressWarnings("unchecked") // resolve() stores the result of each setting's own parser.
    public <T> T get(Setting<T> setting) {
        return (T) value(setting).value;
    }

    /** Returns the effective value in its unparsed form. */
    public String text(Setting<?> setting) {
        return value(setting).text;
    }

    /**
     * Returns a warning for each unrecognized environment variable that appears to be intended for Headrace. These are
     * not errors because other programs may have set them.
     */
    public List<String> warnings() {
        return EnvVariables.warnings(environment);
    }

    /** Returns true if the setting was not set explicitly. */
    public boolean isDefault(Setting<?> setting) {
        return value(setting).isDefault;
    }

    private Value value(Setting<?> setting) {
        Value value = values.get(setting);
        if (value == null) {
            throw new IllegalArgumentException("unregistered setting: " + setting.name());
        }
        return value;
    }
}
