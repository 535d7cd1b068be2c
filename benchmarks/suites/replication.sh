# shellcheck shell=bash disable=SC2154
# The servers and the report of `benchmarks/run replication`, which sources this file.

# Copies the HDFS servers that match the distribution's HDFS client.
fetch_hdfs() {
  local version
  version=$(sed -n 's|.*<hadoop.version>\(.*\)</hadoop.version>|\1|p' "$home/pom.xml")
  mvn -B -q -N dependency:copy -Dartifact="org.apache.hadoop:hadoop-client-minicluster:$version" -DoutputDirectory="$work/hadoop" >&2
}

# Starts each process separately, because `cluster start` gives them less than the default memory.
start_cluster() { # [long-term storage URI]
  local headrace=$distribution/headrace n
  start zookeeper "$headrace" zookeeper --data "$work/headrace/zookeeper" --port 12181
  await zookeeper READY 60 || return 1
  for n in 0 1 2; do
    start "bookie-$n" "$headrace" bookie --data "$work/headrace/bookie-$n" --port "1318$n" --zookeeper 127.0.0.1:12181
  done
  await_three bookie READY || return 1
  for n in 0 1 2; do
    start "node-$n" "$headrace" server --data "$work/headrace/node-$n" --node "node-$n" --zookeeper 127.0.0.1:12181 \
      --bookies 2/2/2 --segments-partitions 16 --tier2 "${1:-file://$work/headrace/tier2}" \
      --controller-port "909$n" --store-port "919$n" --http-port "929$n" --bus-port "939$n" --hazelcast-port "949$n"
  done
  await_three node READY
}

await_three() { # name, pattern
  await "$1-0" "$2" 120 && await "$1-1" "$2" 120 && await "$1-2" "$2" 120
}

start_hdfs() { # number of DataNodes and replicas
  local conf=$work/hdfs/conf servers=org.apache.hadoop.hdfs.server n
  local java=(java -Xmx512m -Dlogback.configurationFile="$home/benchmarks/peers/logback.xml" -cp "$conf:$work/hadoop/*:$lib")
  mkdir -p "$conf"
  hadoop_configuration fs.defaultFS hdfs://127.0.0.1:8020 hadoop.tmp.dir "$work/hdfs" >"$conf/core-site.xml"
  hadoop_configuration dfs.replication "$1" dfs.namenode.http-address 127.0.0.1:0 dfs.datanode.address 127.0.0.1:0 \
    dfs.datanode.ipc.address 127.0.0.1:0 dfs.datanode.http.address 127.0.0.1:0 dfs.datanode.hostname 127.0.0.1 >"$conf/hdfs-site.xml"
  quietly "${java[@]}" $servers.namenode.NameNode -format || return 1
  start namenode "${java[@]}" $servers.namenode.NameNode
  for ((n = 0; n < $1; n++)); do
    start "datanode-$n" "${java[@]}" $servers.datanode.DataNode -D dfs.datanode.data.dir="$work/hdfs/data-$n"
  done
  for ((n = 0; n < $1; n++)); do
    await "datanode-$n" "successfully registered with NN" 120 || return 1
  done
  hdfs_uri="hdfs://127.0.0.1:8020/headrace?conf=$conf"
}

start_cluster_on_hdfs() {
  start_hdfs 2 && start_cluster "$hdfs_uri"
}

hadoop_configuration() { # name, value, ...
  echo "<configuration>"
  printf '<property><name>%s</name><value>%s</value></property>\n' "$@"
  echo "</configuration>"
}

# Only the first broker is a controller, just as Headrace has a single ZooKeeper server here.
start_kafka_cluster() {
  local roles=broker,controller controller=,CONTROLLER://127.0.0.1:9093 n
  for n in 0 1 2; do
    format_kafka "kafka-$n" node.id=$((n + 1)) process.roles=$roles "listeners=PLAINTEXT://127.0.0.1:909$n$controller" \
      default.replication.factor=2 min.insync.replicas=2 || return 1
    roles=broker controller=
  done
  for n in 0 1 2; do
    launch_kafka "kafka-$n"
  done
  await_three kafka "Kafka Server started"
}

replication_round() {
  local workload=(io.headrace.benchmarks.PravegaClientDriver "$pravega_client" 127.0.0.1:9090 replicated)
  benchmark "Headrace" start_cluster "${workload[@]}"
  [ -z "$baseline" ] || distribution=$baseline benchmark "Baseline" start_cluster "${workload[@]}"
  flush=yes benchmark "Kafka, flush" start_kafka_cluster KafkaClientDriver "$work/peers:$common:$kafka" 127.0.0.1:9090 replicated
  benchmark "Headrace, HDFS" start_cluster_on_hdfs "${workload[@]}"
}

replication_summary() {
  cat <<END
| Throughput relative to Kafka, 1 KB events | Target | Tiering to files | Tiering to HDFS |
| --- | --- | ---: | ---: |
| One segment | At least 1.3 | {Headrace: WRITE_1_KB / Kafka, flush: WRITE_1_KB} | {Headrace, HDFS: WRITE_1_KB / Kafka, flush: WRITE_1_KB} |
| 16 segments | At least 1.0 | {Headrace: WRITE_16_SEGMENTS / Kafka, flush: WRITE_16_SEGMENTS} | {Headrace, HDFS: WRITE_16_SEGMENTS / Kafka, flush: WRITE_16_SEGMENTS} |

END
}
