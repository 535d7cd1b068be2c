# shellcheck shell=bash disable=SC2034,SC2154
# The servers, the faults and the report of `benchmarks/run machines`, which sources this file. Each round starts a new cluster with default
# settings on three network namespaces. Requires nftables and curl.
#
# The measurements are no-connections, zookeeper-outage, lost-leader and power-failure. Kafka runs only lost-leader.
#
#   SERVERS=RE   Selects from "Headrace", "Baseline" and "Kafka".

addresses=(198.18.0.10 198.18.0.11 198.18.0.12)
holders=() # by machine, the process that keeps its namespace alive
ports=(--controller-port 9090 --store-port 9190 --http-port 9290 --bus-port 9390)

# list SUFFIX   prints the addresses of all machines, each with the suffix
list() {
  local IFS=,
  echo "${addresses[*]/%/$1}"
}

on() { nsenter --net --target "${holders[$1]}" "${@:2}"; }
start_on() { start "$2-$1" nsenter --net --target "${holders[$1]}" "${@:3}"; } # machine, name, command ...

# Connects three machines to a bridge in the benchmark's namespace.
create_machines() {
  local n link
  # Unclosed connections keep the previous machines alive, and those would answer for the same addresses.
  for link in $(ip -n "$namespace" -brief link show type veth | cut -d @ -f 1); do
    ip -n "$namespace" link delete "$link" 2>/dev/null || true
  done
  if [ -z "$(ip -n "$namespace" link show type bridge)" ]; then
    ip -n "$namespace" link add name hub address 02:00:00:00:00:01 up type bridge
    ip -n "$namespace" address add 198.18.0.1/24 dev hub
  fi
  for n in 0 1 2; do
    start "machine-$n" unshare --net sh -c 'echo UP && exec sleep infinity'
    await "machine-$n" UP 10 || return 1
    holders[n]=${children[-1]}
    ip -n "$namespace" link add name "veth${holders[n]}" up master hub type veth peer name eth0 netns "${holders[n]}"
    on $n ip link set lo up
    on $n ip address add "${addresses[n]}/24" dev eth0
    on $n ip link set eth0 up
  done
  ip -n "$namespace" neighbour flush dev hub
}

drop() { # machine, input or output, nftables expression
  on "$1" nft "add table inet faults; add chain inet faults $2 { type filter hook $2 priority 0; }; add rule inet faults $2 $3 drop"
}

# Prints the processes of a machine, except its holder.
processes_of() {
  local child
  for child in "${children[@]}"; do
    if [ "$child" != "${holders[$1]}" ] && [ "/proc/$child/ns/net" -ef "/proc/${holders[$1]}/ns/net" ]; then echo "$child"; fi
  done
}

power_off() { # machines ...
  local n victims victim
  victims=$(for n; do processes_of "$n"; done)
  # shellcheck disable=SC2086
  disown $victims && kill -9 $victims
  for victim in $victims; do await_exit "$victim"; done
}

# Starts the servers of some machines, without waiting for them.
boot() { # machines ...
  local n headrace=$distribution/headrace data options
  for n; do
    data=$work/headrace/$n options=(--host "${addresses[n]}" --security open)
    rm -f "$work/node-$n.out"
    if [ "$version" != "headrace 0.4.0" ]; then
      start_on "$n" node "$headrace" server --data "$data" --members "$(list '')" --tier2 "file://$work/headrace/tier2" "${options[@]}" "${ports[@]}"
      continue
    fi
    start_on "$n" zookeeper "$headrace" zookeeper --data "$data/zookeeper" "${options[@]}" \
      --servers "1=${addresses[0]}:2888:3888,2=${addresses[1]}:2888:3888,3=${addresses[2]}:2888:3888"
    start_on "$n" bookie "$headrace" bookie --data "$data/bookie" --zookeeper "$(list :2181)" "${options[@]}"
    start_on "$n" node "$headrace" server --data "$data/node" --node "node-$n" --zookeeper "$(list :2181)" --bookies 2/2/2 \
      --tier2 "file://$work/headrace/tier2" "${options[@]}" "${ports[@]}"
  done
}

start_machines() {
  version=$("$distribution/headrace" --version)
  create_machines && boot 0 1 2 && await_three node READY
}

# Kafka needs three replicas to keep writing to two when a machine is lost.
start_kafka_machines() {
  local n
  version=kafka
  create_machines || return 1
  for n in 0 1 2; do
    format_kafka "kafka-$n" node.id=$((n + 1)) process.roles=broker,controller \
      "listeners=PLAINTEXT://${addresses[n]}:9090,CONTROLLER://${addresses[n]}:9190" \
      "controller.quorum.voters=1@${addresses[0]}:9190,2@${addresses[1]}:9190,3@${addresses[2]}:9190" \
      default.replication.factor=3 min.insync.replicas=2 || return 1
  done
  for n in 0 1 2; do
    launch_kafka "kafka-$n" nsenter --net --target "${holders[n]}"
  done
  await_three kafka "Kafka Server started"
}

# Prints the machine of the ZooKeeper leader, or of Kafka's active controller.
leader() {
  local n
  for n in 0 1 2; do
    if [ "$version" = kafka ]; then
      grep -oE "Becoming the active controller|Renouncing the leadership" "$work/kafka-$n.err" | tail -n 1
    else
      on $n bash -c "exec 3<>/dev/tcp/${addresses[n]}/2181 && echo srvr >&3 && cat <&3"
    fi | grep -E "active controller|Mode: leader" >/dev/null && echo $n && return
  done
  return 1
}

# Acts like an operator who waits until the first node names the missing machine.
recover_when_asked() {
  local deadline=$((SECONDS + 200))
  until on 0 curl -s --max-time 5 "http://${addresses[0]}:9290/health" | grep -F "only the bookie at ${addresses[2]}" >/dev/null; do
    [ $SECONDS -lt $deadline ] || return 1
    sleep 0.5
  done
  start_on 0 recover "$distribution/headrace" cluster recover --zookeeper "$(list :2181)"
}

inject() { # fault
  local n
  case $1 in
    zookeeper-outage)
      for n in 0 1 2; do drop $n output "tcp dport 2181"; done
      sleep 10
      for n in 0 1 2; do on $n nft flush ruleset; done
      ;;
    no-connections) drop $((($(leader) + 1) % 3)) input "iif eth0 tcp dport { 9090, 9190, 9290, 9390 }" ;;
    lost-leader)
      n=$(leader)
      drop "$n" input "iif eth0"
      drop "$n" output "oif eth0"
      power_off "$n"
      ;;
    power-failure)
      power_off 0 1 2
      boot 0 1
      recover_when_asked
      ;;
    repair)
      for n in 0 1 2; do
        on $n nft flush ruleset
        [ -n "$(processes_of $n)" ] || { boot $n && await "node-$n" READY 120; }
      done
      ;;
  esac
}

# The power fails in a cluster of its own, so that no re-replication of an earlier fault is in progress.
measure_machines() { # column, class path of the client
  local client=(ReactiveClientDriver "$work/peers:$common:$2" "$(list :9090)")
  benchmark "$1" start_machines "${client[@]}" no-connections zookeeper-outage lost-leader
  benchmark "$1" start_machines "${client[@]}" power-failure
}

machines_run() {
  client_options=(-Dmachines=true)
  measure_machines Headrace "$lib"
  [ -z "$baseline" ] || distribution=$baseline measure_machines Baseline "$baseline/lib/headrace-server.jar:$baseline/lib/*"
  benchmark Kafka start_kafka_machines KafkaClientDriver "$work/peers:$common:$kafka" "$(list :9090)" lost-leader
}

machines_summary() {
  cat <<END
| Longest write, relative to the baseline | Target | Result |
| --- | --- | ---: |
| The ZooKeeper leader's machine vanishes | At most 0.4 | {Headrace: LOST_LEADER / Baseline: LOST_LEADER} |
| A node accepts no connections, relative to the baseline's lost leader | At most 0.4 | {Headrace: NO_CONNECTIONS / Baseline: LOST_LEADER} |
| After ZooKeeper returns from an outage of 10 s | At most 0.2 | {Headrace: ZOOKEEPER_OUTAGE / Baseline: ZOOKEEPER_OUTAGE} |
| After a power failure | At most 0.3 | {Headrace: POWER_FAILURE / Baseline: POWER_FAILURE} |

END
}
