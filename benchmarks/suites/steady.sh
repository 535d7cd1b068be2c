# shellcheck shell=bash disable=SC2154,SC2034
# The servers and the report of `benchmarks/run steady`, which sources this file. It needs about 40 GB of disk space.
#
# The measurements are sustained, fixed-rate, deletion, catch-up, parallel-writers, single-append and late-restart.
#
#   SERVERS=RE  Selects from "Headrace", "Baseline" and "Kafka, flush" (the default), and "Pravega", "Headrace, HDFS" and "Baseline, HDFS".
#   FILL=N      Gigabytes to write before measuring (default 20). Retention, deletions and catch-up reads scale with it.
#   WINDOW=N    Seconds per round of a timed measurement (default 8). Warm-up scales with it.

: "${SERVERS:=^(Headrace|Baseline|Kafka, flush)$}" "${FILL:=20}" "${WINDOW:=8}"
[[ "$FILL $WINDOW" =~ ^[1-9][0-9]*\ [1-9][0-9]*$ ]] || {
  echo "FILL and WINDOW must be positive integers, but are $FILL and $WINDOW" >&2
  exit 2
}
[ -z "$named" ] || selected+=(history fill)
retention_seconds=2
client_options=(-Dscope=steady -Dsteady.gigabytes="$FILL" -Drounds="$rounds" -Dwindow="$WINDOW")

# By default, Kafka removes files a minute after their deletion, which would be during a different measurement.
start_steady_kafka() {
  start_kafka log.segment.delete.delay.ms=1000 log.initial.task.delay.ms=1000
}

start_headrace_on_hdfs() {
  start_hdfs 1 || return 1
  began=$(date +%s%N) # the startup time excludes HDFS
  start_headrace --tier2 "$hdfs_uri"
}

# Runs the measurements in $reactive against the server that the Pravega client has filled.
measure_reactive() { # column
  local chosen
  # shellcheck disable=SC2086
  mapfile -t chosen < <(filter_selected $reactive)
  [ ${#chosen[@]} -gt 0 ] || return 0
  log "Measuring $1, reactive: ${chosen[*]}"
  measure start_headrace "$1, reactive" ReactiveClientDriver "$work/peers:$common:$lib" 127.0.0.1:9090 "${chosen[@]}"
}

steady_run() {
  local client=(io.headrace.benchmarks.PravegaClientDriver "$pravega_client" 127.0.0.1:9090)
  local all=(history fill sustained fixed-rate deletion catch-up parallel-writers single-append)
  local after=measure_reactive reactive=catch-up
  reactive="sustained fixed-rate catch-up parallel-writers single-append late-restart" \
    benchmark "Headrace" start_headrace "${client[@]}" "${all[@]}"
  after='' flush=yes benchmark "Kafka, flush" start_steady_kafka KafkaClientDriver "$work/peers:$common:$kafka" 127.0.0.1:9090 \
    "${all[@]}" late-restart
  [ -z "$baseline" ] || distribution=$baseline benchmark "Baseline" start_headrace "${client[@]}" "${all[@]}"
  after='' benchmark "Pravega" "start_pravega -Dcontroller.retention.frequency.minutes=1" "${client[@]}" "${all[@]}" late-restart
  benchmark "Headrace, HDFS" start_headrace_on_hdfs "${client[@]}" history catch-up
  [ -z "$baseline" ] || distribution=$baseline benchmark "Baseline, HDFS" start_headrace_on_hdfs "${client[@]}" history catch-up
}

steady_summary() {
  local kafka="Kafka, flush"
  cat <<END
| Measurement | Target | Headrace | Baseline |
| --- | --- | ---: | ---: |
$(
    target "Throughput, one segment, relative to Kafka" "At least 2" "@: STEADY_WRITE / $kafka: STEADY_WRITE"
    target "Throughput, one segment, relative to the empty server" "At least 0.9" "@: STEADY_WRITE / @: EMPTY_WRITE"
    target "Throughput, 16 segments, relative to Kafka" "At least 1" "@: STEADY_PARALLEL / $kafka: STEADY_PARALLEL"
    target "The same with the reactive client" "At least 1.5" "@, reactive: STEADY_PARALLEL / $kafka: STEADY_PARALLEL"
    target "Write amplification at full speed" "At most 1.1" "@: STEADY_WRITE_AMPLIFICATION"
    target "Write amplification at 40 MB/s" "At most 1.3" "@: MIXED_AMPLIFICATION"
    target "p99 latency beside 40 MB/s, relative to Kafka" "At most 0.5" "@: MIXED_P99 / $kafka: MIXED_P99"
    target "p99 latency beside a deletion, relative to Kafka" "At most 0.5" "@: DELETION_P99 / $kafka: DELETION_P99"
    target "Catch-up throughput, relative to Kafka" "At least 0.75" "@: STEADY_CATCH_UP / $kafka: STEADY_CATCH_UP"
    target "The same with the reactive client" "At least 1" "@, reactive: STEADY_CATCH_UP / $kafka: STEADY_CATCH_UP"
    target "Server CPU time for catch-up, relative to the baseline" "At most 0.5" "@: STEADY_CATCH_UP_CPU / Baseline: STEADY_CATCH_UP_CPU"
  )

END
}
