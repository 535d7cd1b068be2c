# A cluster on three hosts of a Docker swarm: each has a ZooKeeper server, a bookie and a node, and any one host may fail.
#
# docs/operations/swarm.md explains how to deploy, configure, upgrade and scale it.
#
# docker/test runs this stack on three test hosts with an S3 emulator, updates it to another tag of the same image, and powers off hosts. Not
# tested: HDFS and mixed versions in a swarm, other volume drivers, and architectures other than x86-64.

x-headrace: &headrace
  image: ${IMAGE:-headrace}
  # Host networking: clients must reach each segment store at its host's address.
  networks: [host]
  read_only: true
  cap_drop: [ALL]
  stop_grace_period: 1m
  secrets: [cluster.pem, authority.pem]

x-settings: &settings
  HEADRACE_CLUSTER_CERTIFICATE: /run/secrets/cluster.pem
  HEADRACE_ZOOKEEPER: ${HOST1}:2181,${HOST2}:2181,${HOST3}:2181
  # Variables without a value are taken from the deploying shell, if it sets them.
  HEADRACE_LOG_LEVEL:
  HEADRACE_LOG_FORMAT:
  # Native libraries cannot be loaded from a swarm's tmpfs.
  HEADRACE_JAVA_OPTS: -Djava.io.tmpdir=/var/lib/headrace ${HEADRACE_JAVA_OPTS:-}

# "docker service update" returns once nothing has changed for the monitor period, which must therefore exceed the delay.
x-one-by-one: &one-by-one {parallelism: 1, order: stop-first, delay: 5s, monitor: 10s}

services:
  # One service, because Swarm updates different services at the same time. Each server finds its ID by its host name.
  zookeeper:
    <<: *headrace
    command: [zookeeper, --data, zookeeper, --servers, "1=${HOST1}:2888:3888,2=${HOST2}:2888:3888,3=${HOST3}:2888:3888"]
    environment:
      <<: *settings
      HEADRACE_HOST: "{{.Node.Hostname}}"
    volumes: ["data:/var/lib/headrace"]
    # The port opens before the server joins the ensemble. Replacing the next server at that point would lose quorum.
    healthcheck:
      test: echo srvr | openssl s_client -quiet -cert /run/secrets/cluster.pem -connect $$HEADRACE_HOST:2181 2>&1 | grep Mode
      interval: 5s
      # Swarm kills unhealthy containers, so allow a server to wait up to a day for quorum.
      retries: 17280
    deploy:
      mode: global
      placement: {constraints: [node.labels.headrace.zookeeper==on]}
      resources: {limits: {memory: "${ZOOKEEPER_MEMORY:-2G}"}}
      update_config: *one-by-one

  bookie:
    <<: *headrace
    command: [bookie, --data, bookie, --host, 0.0.0.0]
    environment:
      <<: *settings
      HEADRACE_ADVERTISED_HOST: "{{.Node.Hostname}}"
      HEADRACE_ZONE: ${ZONES:-}
      HEADRACE_BOOKIE_TIMEOUT:
    volumes: ["data:/var/lib/headrace"]
    # An update continues once the bookie has verified its ledgers. Swarm must not kill a bookie that waits for its peers.
    healthcheck: {test: "curl -fsSk https://127.0.0.1:3180/health/ready", interval: 5s, retries: 17280}
    deploy:
      mode: global
      placement: {constraints: [node.labels.headrace.bookie!=off]}
      resources: {limits: {memory: "${BOOKIE_MEMORY:-3G}"}}
      update_config: *one-by-one

  node:
    <<: *headrace
    command: [server, --data, node, --host, 0.0.0.0, --bookies, "${COPIES:-2/2/2}"]
    configs: [{source: settings, target: /run/headrace.properties}]
    secrets: [cluster.pem, authority.pem, accounts, signing-keys, s3-credentials]
    environment:
      <<: *settings
      HEADRACE_ADVERTISED_HOST: "{{.Node.Hostname}}"
      HEADRACE_NODE: "{{.Node.Hostname}}"
      HEADRACE_TIER2: ${TIER2}
      HEADRACE_ZONE: ${ZONES:-}
      HEADRACE_SEGMENTS_PARTITIONS:
      HEADRACE_STREAMS_PARTITIONS:
      HEADRACE_CONFIG: /run/headrace.properties
      AWS_SHARED_CREDENTIALS_FILE: /run/secrets/s3-credentials
    volumes:
      - data:/var/lib/headrace
      # For TIER2=file:///shared/headrace: a directory shared by all hosts, such as an NFS mount.
      - ${SHARED:-data}:/shared
    # Check readiness until it first succeeds, to pace updates, and only liveness after that. Swarm kills unhealthy containers, and a node
    # is not ready while it waits for ZooKeeper or recovers a partition.
    healthcheck:
      test: curl -fsSk https://127.0.0.1:10081/health/$$([ -e /dev/shm/was-ready ] && echo live || echo ready) && touch /dev/shm/was-ready
      interval: 5s
      timeout: 5s
      retries: 12
      start_period: 10m
    deploy:
      mode: global
      placement: {constraints: [node.labels.headrace.node!=off]}
      resources: {limits: {memory: "${NODE_MEMORY:-3G}"}}
      update_config: *one-by-one

networks:
  host: {external: true, name: host}
volumes:
  data:
# Configs and secrets are immutable. Increase REVISION after changing a file whose name contains it.
configs:
  settings: {file: headrace.properties, name: "headrace_settings-${REVISION:-1}"}
secrets:
  s3-credentials: {file: security/s3-credentials, name: "headrace_s3-credentials-${REVISION:-1}"}
  cluster.pem: {file: security/cluster.pem}
  authority.pem: {file: security/authority.pem}
  accounts: {file: security/accounts}
  signing-keys: {file: security/signing-keys}
