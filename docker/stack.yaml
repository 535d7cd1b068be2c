# A cluster on three or more hosts of a Docker swarm, with one process on each. Any one host may fail.
#
# docs/operations/swarm.md explains how to deploy, configure, upgrade and scale it.
#
# docker/test runs this stack on three test hosts with an S3 emulator, updates it to another tag of the same image, and powers off hosts. Not
# tested: HDFS and mixed versions in a swarm, other volume drivers, and architectures other than x86-64.

services:
  server:
    image: ${IMAGE:-headrace}
    command: [server, --data, /var/lib/headrace, --host, 0.0.0.0]
    # Host networking: clients must reach each segment store at its host's address.
    networks: [host]
    read_only: true
    cap_drop: [ALL]
    stop_grace_period: 1m
    configs: [{source: settings, target: /run/headrace.properties}]
    secrets: [cluster.pem, authority.pem, accounts, signing-keys, s3-credentials]
    environment:
      HEADRACE_MEMBERS: ${MEMBERS}
      HEADRACE_CLUSTER_CERTIFICATE: /run/secrets/cluster.pem
      HEADRACE_ADVERTISED_HOST: "{{.Node.Hostname}}"
      HEADRACE_TIER2: ${TIER2}
      HEADRACE_ZONE: ${ZONES:-}
      HEADRACE_CONFIG: /run/headrace.properties
      # Native libraries cannot be loaded from a swarm's tmpfs.
      HEADRACE_JAVA_OPTS: -Djava.io.tmpdir=/var/lib/headrace ${HEADRACE_JAVA_OPTS:-}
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
      placement: {constraints: [node.labels.headrace.server!=off]}
      resources: {limits: {memory: "${MEMORY:-4G}"}}
      # "docker service update" returns once nothing has changed for the monitor period, which must therefore exceed the delay.
      update_config: {parallelism: 1, order: stop-first, delay: 5s, monitor: 10s}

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
  # The cluster imports these two at its first start.
  accounts: {file: security/accounts}
  signing-keys: {file: security/signing-keys}
