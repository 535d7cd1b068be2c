# shellcheck shell=bash disable=SC2154
# The servers and the report of `benchmarks/run replication`, which sources this file. Each system is started once.
#
# The measurements are sustained, parallel-writers, catch-up (which includes sustained), fixed-rate and json.
#
#   SERVERS=RE   Selects from the clusters "Headrace", "Baseline", "Kafka, flush" (which includes "Kafka, zstd"), "Headrace, HDFS" and
#                "Baseline, HDFS", and the single servers "Standalone", "Standalone, uncompressed" and "Standalone, baseline".
#   WARM_UP=N    Seconds of writing before a system's first measurement (default 60).
#   WINDOW=N     Seconds per round (default 10). The warm-up of each measurement and the size of catch-up reads scale with it.
#   DATANODES=N  Number of HDFS DataNodes and replicas (default 2).

# Fetches the HDFS servers that match the distribution's HDFS client, and prints the path of their JAR.
fetch_hdfs() {
  local version directory=$home/benchmarks/target/hadoop
  version=$(sed -n 's|.*<hadoop.version>\(.*\)</hadoop.version>|\1|p' "$home/pom.xml")
  local jar=$directory/hadoop-client-minicluster-$version.jar
  [ -f "$jar" ] ||
    mvn -B -q -N dependency:copy -Dartifact="org.apache.hadoop:hadoop-client-minicluster:$version" -DoutputDirectory="$directory" >&2
  echo "$jar"
}

# Starts each process separately, because `cluster start` gives them less than the default memory.
start_cluster() { # [long-term storage URI]
  local headrace=$distribution/headrace n
  server_properties=("-Dmetrics=127.0.0.1:9290,127.0.0.1:9291,127.0.0.1:9292" -Dstorage="$work/headrace/tier2")
  start zookeeper "$headrace" zookeeper --data "$work/headrace/zookeeper" --port 12181
  await zookeeper READY 60 || return 1
  for n in 0 1 2; do
    start "bookie-$n" "$headrace" bookie --data "$work/headrace/bookie-$n" --port "1318$n" --zookeeper 127.0.0.1:12181
  done
  await_three bookie READY || return 1
  for n in 0 1 2; do
    start "node-$n" "$headrace" server --data "$work/headrace/node-$n" --node "node-$n" --zookeeper 127.0.0.1:12181 \
      --bookies 2/2/2 --tier2 "${1:-file://$work/headrace/tier2}" \
      --controller-port "909$n" --store-port "919$n" --http-port "929$n" --bus-port "939$n" --hazelcast-port "949$n"
  done
  await_three node READY
}

await_three() { # name, pattern
  await "$1-0" "$2" 120 && await "$1-1" "$2" 120 && await "$1-2" "$2" 120
}

start_hdfs() { # number of DataNodes and replicas
  local conf=$work/hdfs/conf servers=org.apache.hadoop.hdfs.server n
  local java=(java -Xmx512m -Dlogback.configurationFile="$home/benchmarks/peers/logback.xml" -cp "$conf:$(fetch_hdfs):$lib")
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
  start_hdfs "$DATANODES" && start_cluster "$hdfs_uri" || return 1
  server_properties+=(-Dstorage="$work/hdfs" -Dreplicas="$DATANODES")
}

hadoop_configuration() { # name, value, ...
  echo "<configuration>"
  printf '<property><name>%s</name><value>%s</value></property>\n' "$@"
  echo "</configuration>"
}

# Only the first broker is a controller, just as Headrace has a single ZooKeeper server here.
start_kafka_cluster() {
  local roles=broker,controller controller=,CONTROLLER://127.0.0.1:9093 n
  server_properties=(-Dstorage="$work/kafka" -Dreplicas=2)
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

# Kafka's producers compress, so the brokers that are already warm can be used again.
measure_kafka_with_zstd() {
  [ -n "$(filter_selected json)" ] || return 0
  local client_options=("${client_options[@]}" -Dcompression=zstd -Dwarm.up=0)
  log "Measuring Kafka, zstd: json"
  measure start_kafka_cluster "Kafka, zstd" KafkaClientDriver "$work/peers:$common:$kafka" 127.0.0.1:9090 json
}

replication_run() {
  : "${WARM_UP:=60}" "${WINDOW:=10}" "${DATANODES:=2}"
  [[ "$WARM_UP $WINDOW $DATANODES " =~ ^([1-9][0-9]*\ ){3}$ ]] || {
    echo "WARM_UP, WINDOW and DATANODES must be positive integers, but are $WARM_UP, $WINDOW and $DATANODES" >&2
    exit 2
  }
  [[ $named != *catch-up* ]] || selected+=(sustained)
  client_options=(-Dreplication=true -Drounds="$rounds" -Dwindow="$WINDOW" -Dwarm.up="$WARM_UP"
    -Dserver.jar="$distribution/lib/headrace-server.jar" "-Dbookies=sport >= :13180 and sport <= :13182")
  local client=(io.headrace.benchmarks.PravegaClientDriver "$pravega_client" 127.0.0.1:9090)
  local all=(sustained parallel-writers catch-up fixed-rate json) single=(sustained fixed-rate json)
  benchmark "Headrace" start_cluster "${client[@]}" "${all[@]}"
  flush=yes after=measure_kafka_with_zstd benchmark "Kafka, flush" start_kafka_cluster KafkaClientDriver "$work/peers:$common:$kafka" \
    127.0.0.1:9090 "${all[@]}"
  [ -z "$baseline" ] || distribution=$baseline benchmark "Baseline" start_cluster "${client[@]}" "${all[@]}"
  benchmark "Headrace, HDFS" start_cluster_on_hdfs "${client[@]}" "${all[@]}"
  [ -z "$baseline" ] || distribution=$baseline benchmark "Baseline, HDFS" start_cluster_on_hdfs "${client[@]}" "${all[@]}"
  benchmark "Standalone" start_headrace "${client[@]}" "${single[@]}"
  benchmark "Standalone, uncompressed" "start_headrace --compression none" "${client[@]}" "${single[@]}"
  [ -z "$baseline" ] || distribution=$baseline benchmark "Standalone, baseline" start_headrace "${client[@]}" "${single[@]}"
}

replication_summary() {
  local kafka="Kafka, flush" old="Standalone, baseline" latency=FIXED_RATE_1000_READ_P50
  cat <<END
| Measurement | Target | Headrace | Baseline |
| --- | --- | ---: | ---: |
$(
    target "Stored bytes per byte of JSON" "At most 0.17" "@: JSON_STORED"
    target "Disk writes per byte of JSON" "At most 1.0" "@: JSON_AMPLIFICATION"
    target "Bytes sent to bookies per byte of JSON" "At most 0.4" "@: JSON_TO_BOOKIES"
    target "Sustained throughput, one segment, files, relative to Kafka" "At least 1.3" "@: STEADY_WRITE / $kafka: STEADY_WRITE"
    target "The same with HDFS" "At least 1.0" "@, HDFS: STEADY_WRITE / $kafka: STEADY_WRITE"
    target "Sustained throughput, 16 segments, files, relative to Kafka" "At least 1.0" "@: STEADY_PARALLEL / $kafka: STEADY_PARALLEL"
    target "Server CPU seconds per GB, files" "Half of 0.3.0" "@: STEADY_WRITE_CPU"
    target "The same with HDFS" "Half of 0.3.0" "@, HDFS: STEADY_WRITE_CPU"
    target "Catch-up from HDFS, relative to Kafka" "At least 0.8" "@, HDFS: STEADY_CATCH_UP / $kafka: STEADY_CATCH_UP"
    target "Median end-to-end latency (ms)" "Within 5% of 0.3.0" "@: $latency"
  )
| Standalone: median end-to-end latency (ms) | Within 5% of 0.3.0 | {Standalone: $latency} | {$old: $latency} |
| Standalone: sustained throughput (MB/s) | Within 5% of 0.3.0 | {Standalone: STEADY_WRITE} | {$old: STEADY_WRITE} |
| Standalone: JSON throughput, relative to no compression | At least 0.8 | {Standalone: JSON / Standalone, uncompressed: JSON} | |

END
}
