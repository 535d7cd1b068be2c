# shellcheck shell=bash disable=SC2154,SC2034
# The servers and the report of `benchmarks/run steady`, which sources this file. It needs about 40 GB of disk space.
#
# The measurements are sustained, fixed-rate, deletion, catch-up, parallel-writers, single-append and late-restart.
#
#   SERVERS=RE  Selects from "Headrace", "Baseline" and "Kafka, flush" (the default), and "Pravega", "Headrace, HDFS" and "Baseline, HDFS".
#   FILL=N      Gigabytes to write before measuring (default 20). Retention, deletions and catch-up reads scale with it.
#   WINDOW=N    Seconds per round of a timed measurement (default 8). Warm-up scales with it.
#
# If you set any of these or select measurements, the report is saved only with REPORT=yes.

partial=$named${SERVERS:-}${FILL:-}${WINDOW:-}
[ -z "${REPORT:-}" ] || partial=
: "${SERVERS:=^(Headrace|Baseline|Kafka, flush)$}" "${FILL:=20}" "${WINDOW:=8}"
[[ "$FILL $WINDOW" =~ ^[1-9][0-9]*\ [1-9][0-9]*$ ]] || {
  echo "FILL and WINDOW must be positive integers, but are $FILL and $WINDOW" >&2
  exit 2
}
[ -z "$named" ] || selected+=(history fill)
retention_seconds=2
client_options=(-Dscope=steady -Dsteady.gigabytes="$FILL" -Dsteady.rounds="$rounds" -Dsteady.window="$WINDOW")

# By default, Kafka removes files a minute after their deletion, which would be during a different measurement.
start_steady_kafka() {
  start_kafka log.segment.delete.delay.ms=1000 log.initial.task.delay.ms=1000
}

start_headrace_on_hdfs() {
  [ -d "$work/hadoop" ] || fetch_hdfs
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

share_of_fill() { # fraction
  awk "BEGIN { print $FILL * $1 \" GB\" }"
}

steady_intro() {
  local kafka="Kafka, flush" commit
  commit=$([ -z "$baseline" ] || git -C "$BASELINE" rev-parse --short=8 HEAD 2>/dev/null || true)
  cat <<END
# Steady-state comparison with Kafka

This report compares single servers after $FILL GB of writes, while retention deletes the oldest data. The results come from
\`benchmarks/run steady\`. The servers run one after another on one machine, and all sync data to disk before acknowledging it.

Each server is started and filled **once**. The rounds ($rounds) repeat each measurement on that server, and the results are their medians.
They therefore show the variation within a run, but not between runs. Events are 1 KB, and Headrace uses the Pravega client unless stated.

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

| Configuration | Server |
| --- | --- |
| Headrace | Standalone server with default settings, except that it applies retention every $retention_seconds s |
| Kafka, flush | One Kafka 4.4.0 node with \`flush.messages=1\`. It applies retention every $retention_seconds s and removes deleted files after 1 s instead of 60 s. |
| Baseline | An earlier build of Headrace${commit:+ (commit $commit)} with the same settings |
| Pravega | Pravega 0.13.0 with one bookie. It applies retention every minute, its shortest interval, so some deletions miss the measurements. |
| Headrace, HDFS | Long-term storage is HDFS with one DataNode, and holds only the catch-up stream. Server CPU time includes HDFS. |
| Baseline, HDFS | The earlier build with the same HDFS setup |

Columns marked "reactive" use this build's reactive client, on the same server after the Pravega client has finished.
[RESULTS.md](RESULTS.md) lists the client settings and defines single appends and crash recovery, which is measured once.

* **Fill:** The client writes $(share_of_fill 0.1) for catch-up reads, $(share_of_fill 0.125) for each deletion, and the rest to a stream that retains $(share_of_fill 0.5).
  The throughput of the empty server is measured once, between $(share_of_fill 0.1) and $(share_of_fill 0.35) of the fill.
* **One segment:** One writer continues the retained stream at full speed, so the server deletes as much as it writes. After a warm-up of
  $WINDOW s, the rounds follow without a pause. Each reports its mean over $WINDOW s, including any stalls.
* **16 segments:** The same with four writers, twice the warm-up and a new stream. Retention starts only if that stream reaches $(share_of_fill 0.5).
* **Write amplification:** Bytes written to the block device, including file system metadata, per byte of event data.
* **Deferred work:** Write amplification and the CPU time of writes cover the warm-up, all rounds, and the time until the server has
  neither written nor freed disk space for 3 s. The throughput that includes deferred writes counts the time until the last disk write.
* **40 MB/s:** One writer continues the retained stream at this rate, while another stream carries 1,000 events/s of 100 B. Their latency
  runs from the scheduled send time until they are read. Write amplification includes the disk writes for both streams.
* **Deletion:** The same latency during the $WINDOW s after the request to delete a stream of $(share_of_fill 0.125), without other load. A server may keep
  some of the freed files for reuse.
* **Catch-up reads:** One reader reads the oldest stream, timed from its first event. An unmeasured pass first loads the page cache.

END
}

target() { # measurement, target, placeholder with @ for the column
  echo "| $1 | $2 | {${3//@/Headrace}} | {${3//@/Baseline}} |"
}
