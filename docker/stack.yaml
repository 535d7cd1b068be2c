# A cluster on three hosts of a Docker swarm: each has a ZooKeeper server, a bookie and a node, and any one host may fail.
#
# The hosts must reach each other, and clients must reach them, by the names that docker node ls shows. On a manager, with the
# image in a registry (IMAGE=registry/headrace:0.4.0), or on all hosts (deploy --resolve-image never):
#
# docker run --rm --user "$(id -u)" -v "$PWD:/here" headrace cluster certificate --directory /here/security cluster HOST1 HOST2 HOST3
# HOST1=a HOST2=b HOST3=c TIER2='s3://bucket/headrace?region=eu-west-1' docker stack deploy -c stack.yaml headrace
#
# security/ then contains the cluster certificate, and admin-password and authority.pem for clients (tls://HOST1:9090 and so on). Upgrade
# one service at a time: docker service update --image headrace:0.4.1 headrace_zookeeper-1, then -2 and -3, headrace_bookie, headrace_node.
# Before each update, wait for: docker exec "$(docker ps -q -f name=headrace_node)" headrace cluster safe-to-stop --wait 10min
# The Pravega client accepts only one host name and may stall for 30 seconds while that node is replaced. To avoid this, use a load balancer
# and include its name in the certificate. To add or remove hosts, see docs/operations/swarm.md.
#
# docker/test runs this stack on three test hosts, updates it to another tag of the same image, and powers off hosts. Not tested: S3 and
# mixed versions in a swarm, other volume drivers, and architectures other than x86-64.

x-headrace: &headrace
  image: ${IMAGE:-headrace}
  # Host networking: clients must reach each segment store at its host's address.
  networks: [host]
  read_only: true
  cap_drop: [ALL]
  stop_grace_period: 1m
  secrets: [cluster.pem, authority.pem, accounts, signing-keys]

x-settings: &settings
  HEADRACE_CLUSTER_CERTIFICATE: /run/secrets/cluster.pem
  HEADRACE_ZOOKEEPER: ${HOST1}:2181,${HOST2}:2181,${HOST3}:2181
  # Native libraries cannot be loaded from a swarm's tmpfs.
  HEADRACE_JAVA_OPTS: -Djava.io.tmpdir=/var/lib/headrace ${HEADRACE_JAVA_OPTS:-}

# "docker service update" returns once nothing has changed for the monitor period, which must therefore exceed the delay.
x-one-by-one: &one-by-one {parallelism: 1, order: stop-first, delay: 5s, monitor: 10s}

x-zookeeper: &zookeeper
  <<: *headrace
  volumes: ["data:/var/lib/headrace"]
  environment: *settings
  # The port opens before the server joins the ensemble. Replacing the next server at that point would lose quorum.
  healthcheck:
    test: echo srvr | openssl s_client -quiet -cert /run/secrets/cluster.pem -connect $$(hostname):2181 2>&1 | grep Mode
    interval: 5s
    # Swarm kills unhealthy containers, so allow a server to wait up to a day for quorum.
    retries: 17280

services:
  zookeeper-1:
    <<: *zookeeper
    command:
      - zookeeper
      - --data
      - zookeeper
      - --id
      - "1"
      - --host
      - "${HOST1}"
      - --servers
      - "1=${HOST1}:2888:3888,2=${HOST2}:2888:3888,3=${HOST3}:2888:3888"
    deploy: {placement: {constraints: ["node.hostname==${HOST1}"]}, update_config: {order: stop-first}}
  zookeeper-2:
    <<: *zookeeper
    command:
      - zookeeper
      - --data
      - zookeeper
      - --id
      - "2"
      - --host
      - "${HOST2}"
      - --servers
      - "1=${HOST1}:2888:3888,2=${HOST2}:2888:3888,3=${HOST3}:2888:3888"
    deploy: {placement: {constraints: ["node.hostname==${HOST2}"]}, update_config: {order: stop-first}}
  zookeeper-3:
    <<: *zookeeper
    command:
      - zookeeper
      - --data
      - zookeeper
      - --id
      - "3"
      - --host
      - "${HOST3}"
      - --servers
      - "1=${HOST1}:2888:3888,2=${HOST2}:2888:3888,3=${HOST3}:2888:3888"
    deploy: {placement: {constraints: ["node.hostname==${HOST3}"]}, update_config: {order: stop-first}}

  bookie:
    <<: *headrace
    command: [bookie, --data, bookie, --host, 0.0.0.0]
    environment:
      <<: *settings
      HEADRACE_ADVERTISED_HOST: "{{.Node.Hostname}}"
    volumes: ["data:/var/lib/headrace"]
    # An update continues once the bookie has verified its ledgers. Swarm must not kill a bookie that waits for its peers.
    healthcheck: {test: "curl -fsSk https://127.0.0.1:3180/health/ready", interval: 5s, retries: 17280}
    deploy: {mode: global, placement: {constraints: [node.labels.headrace.bookie!=off]}, update_config: *one-by-one}

  node:
    <<: *headrace
    command: [server, --data, node, --host, 0.0.0.0, --bookies, 2/2/2]
    environment:
      <<: *settings
      HEADRACE_ADVERTISED_HOST: "{{.Node.Hostname}}"
      HEADRACE_NODE: "{{.Node.Hostname}}"
      HEADRACE_TIER2: ${TIER2}
      HEADRACE_SEGMENTS_PARTITIONS: ${HEADRACE_SEGMENTS_PARTITIONS:-}
      HEADRACE_STREAMS_PARTITIONS: ${HEADRACE_STREAMS_PARTITIONS:-}
      AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:-} # for S3, unless the hosts have a role
      AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:-}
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
    deploy: {mode: global, placement: {constraints: [node.labels.headrace.node!=off]}, update_config: *one-by-one}

networks:
  host: {external: true, name: host}
volumes:
  data:
secrets:
  cluster.pem: {file: security/cluster.pem}
  authority.pem: {file: security/authority.pem}
  accounts: {file: security/accounts}
  signing-keys: {file: security/signing-keys}
