# In this directory. In that of a release, first build the image as the Dockerfile says, also for an upgrade, and leave out --build.
#
# docker compose up --wait                          one server, at the usual ports
# docker compose exec headrace headrace --help      any command, as the administrator
# docker compose --profile observe up --wait        the same server, with a dashboard: http://localhost:3000/d/headrace
# docker compose up --wait node-1 node-2            a cluster in its place: tls://localhost:9190 and tls://localhost:9290
# docker compose up --wait --build                  upgrades the server to the version of this source tree; its data stays
# docker compose --profile '*' down --volumes       stops everything and forgets all data
#
# Clients need an account, and the authority that the server has made. For programs on this machine:
#
# docker compose cp headrace:/var/lib/headrace/data/security/authority.pem .
# docker compose cp headrace:/var/lib/headrace/data/security/admin-password .
#
# docker/test runs the server and the cluster, and Debian's Prometheus with the settings below, which answers all that the dashboard
# asks. Untested are Grafana, the published image of Prometheus, processors other than x86-64, and Docker on other systems than Linux.
name: headrace

x-headrace: &headrace
  image: headrace
  build: {context: .., dockerfile: docker/Dockerfile}
  restart: on-failure # a server exits when only a restart can help
  stop_grace_period: 30s
  read_only: true
  tmpfs: ["/tmp:exec"] # for native libraries
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  volumes: ["data:/var/lib/headrace"]

# Clients on this machine, and nodes among themselves, must find a node at the same address. So all containers of the cluster
# share the network of one, as if they were processes on one machine.
x-member: &member
  <<: *headrace
  profiles: [cluster]
  network_mode: service:zookeeper

x-bookie: &bookie
  <<: *member
  environment: &member-settings
    HEADRACE_JAVA_OPTS:
    HEADRACE_ZOOKEEPER: localhost:2181
    HEADRACE_CLUSTER_CERTIFICATE: security/localhost.pem
  depends_on:
    zookeeper: {condition: service_healthy}

x-node: &node
  <<: *member
  depends_on:
    bookie-1: {condition: service_healthy}
    bookie-2: {condition: service_healthy}
    bookie-3: {condition: service_healthy}

x-node-settings: &node-settings
  <<: *member-settings
  HEADRACE_BOOKIES: 2/2/2
  HEADRACE_TIER2: file:///var/lib/headrace/tier2
  HEADRACE_HOST: 0.0.0.0
  HEADRACE_ADVERTISED_HOST: localhost
  # For commands in the container.
  HEADRACE_USER: admin
  HEADRACE_PASSWORD_FILE: security/admin-password
  HEADRACE_TRUST: security/authority.pem

services:
  # Clients in other containers need --advertised-host headrace; then those outside cannot use it.
  headrace:
    <<: *headrace
    command: standalone --host 0.0.0.0 --advertised-host localhost
    environment: # most of it for commands in the container
      HEADRACE_JAVA_OPTS:
      HEADRACE_CONTROLLER: tls://localhost:9090
      HEADRACE_USER: admin
      HEADRACE_PASSWORD_FILE: data/security/admin-password
      HEADRACE_TRUST: data/security/authority.pem
    ports: ["127.0.0.1:9090:9090", "127.0.0.1:12345:12345", "127.0.0.1:10081:10081"]

  certificates: # once; what is there stays
    <<: *headrace
    profiles: [cluster]
    network_mode: none
    restart: "no"
    command: cluster certificate localhost

  zookeeper:
    <<: *headrace
    profiles: [cluster]
    command: zookeeper --data zookeeper
    environment: {HEADRACE_CLUSTER_CERTIFICATE: security/localhost.pem, HEADRACE_JAVA_OPTS: }
    depends_on:
      certificates: {condition: service_completed_successfully}
    healthcheck: {test: "bash -c '</dev/tcp/127.0.0.1/2181'", start_interval: 1s, start_period: 1m}
    ports: # of the nodes
      - "127.0.0.1:9190:9190"
      - "127.0.0.1:12445:12445"
      - "127.0.0.1:10180:10180"
      - "127.0.0.1:9290:9290"
      - "127.0.0.1:12545:12545"
      - "127.0.0.1:10280:10280"

  bookie-1:
    <<: *bookie
    command: bookie --data bookie-1 --port 3181
    healthcheck: {test: "bash -c '</dev/tcp/127.0.0.1/3181'", start_interval: 1s, start_period: 1m}
  bookie-2:
    <<: *bookie
    command: bookie --data bookie-2 --port 3182
    healthcheck: {test: "bash -c '</dev/tcp/127.0.0.1/3182'", start_interval: 1s, start_period: 1m}
  bookie-3:
    <<: *bookie
    command: bookie --data bookie-3 --port 3183
    healthcheck: {test: "bash -c '</dev/tcp/127.0.0.1/3183'", start_interval: 1s, start_period: 1m}

  node-1:
    <<: *node
    command: server --data node-1 --node node-1
    environment:
      <<: *node-settings
      HEADRACE_CONTROLLER: tls://localhost:9190
      HEADRACE_CONTROLLER_PORT: 9190
      HEADRACE_STORE_PORT: 12445
      HEADRACE_HTTP_PORT: 10180
  node-2:
    <<: *node
    command: server --data node-2 --node node-2 --bus-port 5712
    environment:
      <<: *node-settings
      HEADRACE_CONTROLLER: tls://localhost:9290
      HEADRACE_CONTROLLER_PORT: 9290
      HEADRACE_STORE_PORT: 12545
      HEADRACE_HTTP_PORT: 10280

  prometheus:
    image: prom/prometheus:v3.0.0
    profiles: [observe]
    user: "10001" # the password is in the volume, for this user only
    command: --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/tmp/prometheus
    depends_on:
      headrace: {condition: service_healthy}
    configs: [{source: prometheus, target: /etc/prometheus/prometheus.yml}]
    volumes: ["${CONF:-../server/conf}/prometheus-alerts.yml:/etc/prometheus/alerts.yml:ro", "data:/var/lib/headrace:ro"]
  grafana:
    image: grafana/grafana:11.3.0
    profiles: [observe]
    depends_on: [prometheus]
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true"}
    configs:
      - {source: grafana-source, target: /etc/grafana/provisioning/datasources/headrace.yaml}
      - {source: grafana-dashboards, target: /etc/grafana/provisioning/dashboards/headrace.yaml}
    volumes: ["${CONF:-../server/conf}/grafana-dashboard.json:/var/lib/grafana/dashboards/headrace.json:ro"]
    ports: ["127.0.0.1:3000:3000"]

configs:
  prometheus:
    # The certificate is for localhost; the server's name here is another one.
    content: |
      rule_files: [alerts.yml]
      scrape_configs:
        - job_name: headrace
          scrape_interval: 10s
          scheme: https
          tls_config: {ca_file: /var/lib/headrace/data/security/authority.pem, server_name: localhost}
          basic_auth: {username: admin, password_file: /var/lib/headrace/data/security/admin-password}
          static_configs: [{targets: ["headrace:10081"]}]
  grafana-source:
    content: |
      apiVersion: 1
      datasources: [{name: Prometheus, type: prometheus, url: "http://prometheus:9090", isDefault: true}]
  grafana-dashboards:
    content: |
      apiVersion: 1
      providers: [{name: Headrace, type: file, options: {path: /var/lib/grafana/dashboards}}]

volumes:
  data:
