# shellcheck shell=bash disable=SC2034,SC2154
# The servers and the report of `benchmarks/run replication`, which sources this file. Each system is started once.
#
# The measurements are wide, sustained, parallel-writers, catch-up (which includes sustained), fixed-rate and json.
#
#   SERVERS=RE   Selects from the clusters "Headrace", "Baseline", "Kafka, default", "Kafka, flush" (which includes "Kafka, zstd"),
#                "Headrace, HDFS" and "Baseline, HDFS", and the single servers "Standalone", "Standalone, uncompressed" and "Standalone, baseline".
#   WARM_UP=N    Seconds of writing before a system's first measurement (default 60). "wide" instead warms up until the servers' compilers
#                use less than 0.1 cores, for at most 15 windows.
#   RATE=N       Events per second of "wide" (default 2000).
#   STARTS=N     Number of times that each cluster's start is measured (default 1).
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
  if [ "$("$headrace" --version)" = "headrace 0.4.0" ]; then
    start_separate_services "$@"
    return
  fi
  for n in 0 1 2; do
    start "member-$n" "$headrace" server --data "$work/headrace/member-$n" --member-id $((n + 1)) \
      --members 127.0.0.1:12180:12880:13880,127.0.0.1:12181:12881:13881,127.0.0.1:12182:12882:13882 \
      --tier2 "${1:-file://$work/headrace/tier2}" --bookie-port "1318$n" \
      --controller-port "909$n" --store-port "919$n" --http-port "929$n" --bus-port "939$n" --hazelcast-port "949$n"
  done
  await_three member READY
}

# A cluster of version 0.4.0. It has a single ZooKeeper server, which favours it.
start_separate_services() { # [long-term storage URI]
  local headrace=$distribution/headrace n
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
  start_hdfs "$DATANODES" || return 1
  began=$(date +%s%N) # HDFS is not part of the start time
  start_cluster "$hdfs_uri" || return 1
  server_properties+=(-Dstorage="$work/hdfs" -Dreplicas="$DATANODES")
}

hadoop_configuration() { # name, value, ...
  echo "<configuration>"
  printf '<property><name>%s</name><value>%s</value></property>\n' "$@"
  echo "</configuration>"
}

start_kafka_cluster() {
  local n
  server_properties=(-Dstorage="$work/kafka" -Dreplicas=2)
  for n in 0 1 2; do
    format_kafka "kafka-$n" node.id=$((n + 1)) process.roles=broker,controller \
      "listeners=PLAINTEXT://127.0.0.1:909$n,CONTROLLER://127.0.0.1:919$n" \
      controller.quorum.voters=1@127.0.0.1:9190,2@127.0.0.1:9191,3@127.0.0.1:9192 \
      default.replication.factor=2 min.insync.replicas=2 || return 1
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

# The servers are already warm.
measure_reactive_client() { # column
  [ -n "$(filter_selected wide)" ] || return 0
  local client_options=("${client_options[@]}" -Dwarm.up=0)
  log "Measuring $1, reactive: wide"
  measure start_cluster "$1, reactive" ReactiveClientDriver "$work/peers:$common:$lib" 127.0.0.1:9090 wide
}

# Like benchmark, after additional starts that only measure the start time.
benchmark_cluster() { # column, start command, ...
  local n
  [[ $1 =~ ${SERVERS:-.} ]] || return 0
  for ((n = 1; n < ${STARTS:-1}; n++)); do
    $2 && add_start "$1" || incomplete=yes
    discard_servers
  done
  benchmark "$@"
}

replication_run() {
  : "${WARM_UP:=60}" "${WINDOW:=10}" "${DATANODES:=2}"
  [[ "$WARM_UP $WINDOW $DATANODES " =~ ^([1-9][0-9]*\ ){3}$ ]] || {
    echo "WARM_UP, WINDOW and DATANODES must be positive integers, but are $WARM_UP, $WINDOW and $DATANODES" >&2
    exit 2
  }
  [[ $named != *catch-up* ]] || selected+=(sustained)
  [ "$named" != wide ] || WARM_UP=0
  client_options=(-Dwide.rate="${RATE:-2000}" -Dreplication=true -Drounds="$rounds" -Dwindow="$WINDOW" -Dwarm.up="$WARM_UP"
    -Dserver.jar="$distribution/lib/headrace-server.jar" "-Dbookies=sport >= :13180 and sport <= :13182")
  local client=(io.headrace.benchmarks.PravegaClientDriver "$pravega_client" 127.0.0.1:9090)
  local all=(wide sustained parallel-writers catch-up fixed-rate json) single=(sustained fixed-rate json)
  after=measure_reactive_client benchmark_cluster "Headrace" start_cluster "${client[@]}" "${all[@]}"
  benchmark_cluster "Kafka, default" start_kafka_cluster KafkaClientDriver "$work/peers:$common:$kafka" 127.0.0.1:9090 wide
  flush=yes after=measure_kafka_with_zstd benchmark "Kafka, flush" start_kafka_cluster KafkaClientDriver "$work/peers:$common:$kafka" \
    127.0.0.1:9090 "${all[@]}"
  [ -z "$baseline" ] || distribution=$baseline after=measure_reactive_client benchmark_cluster "Baseline" start_cluster "${client[@]}" "${all[@]}"
  after=measure_reactive_client benchmark_cluster "Headrace, HDFS" start_cluster_on_hdfs "${client[@]}" "${all[@]}"
  [ -z "$baseline" ] ||
    distribution=$baseline after=measure_reactive_client benchmark_cluster "Baseline, HDFS" start_cluster_on_hdfs "${client[@]}" "${all[@]}"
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
    target "Wide, median latency with HDFS, relative to Kafka without flush" "At most 0.5" "@, HDFS: WIDE_P50 / Kafka, default: WIDE_P50"
    target "The same for the p99" "At most 0.25" "@, HDFS: WIDE_P99 / Kafka, default: WIDE_P99"
    target "Wide, memory with files, relative to Kafka" "At most 1.3" "@: WIDE_MEMORY / Kafka, default: WIDE_MEMORY"
    target "Start of a new cluster with HDFS, relative to Kafka" "At most 1.0" "@, HDFS: START / Kafka, default: START"
    target "Sustained throughput with HDFS, one segment, relative to Kafka" "At least 1.2" "@, HDFS: STEADY_WRITE / $kafka: STEADY_WRITE"
    target "The same with 16 segments" "At least 1.0" "@, HDFS: STEADY_PARALLEL / $kafka: STEADY_PARALLEL"
    target "Catch-up from HDFS, relative to Kafka" "At least 0.8" "@, HDFS: STEADY_CATCH_UP / $kafka: STEADY_CATCH_UP"
    target "Server CPU seconds per GB, HDFS" "No more than the baseline" "@, HDFS: STEADY_WRITE_CPU"
    target "Median end-to-end latency (ms)" "Within 5% of the baseline" "@: $latency"
  )
| Standalone: median end-to-end latency (ms) | Within 5% of the baseline | {Standalone: $latency} | {$old: $latency} |
| Standalone: sustained throughput (MB/s) | Within 5% of the baseline | {Standalone: STEADY_WRITE} | {$old: STEADY_WRITE} |
| Standalone: JSON throughput, relative to no compression | At least 0.8 | {Standalone: JSON / Standalone, uncompressed: JSON} | |

END
}
