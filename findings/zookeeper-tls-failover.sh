#!/usr/bin/env bash
# ZooKeeper: TLS 1.3 between servers doubles the time that it takes to replace a silent leader.
#
# Expected: followers start an election after syncLimit ticks, with or without TLS.
# Actual: with TLS 1.3, a follower first closes its socket, which waits another syncLimit for the silent leader.
#   Seen with 3.9.6, Java 17 and a limit of 6 s: "new leader after 13 s", against 7 s without TLS.
# Impact: failover times that were measured without TLS are too low, and clients with short sessions give them up.
#   Set zookeeper.learner.closeSocketAsync.
set -euo pipefail

version=3.9.6
work=$(mktemp -d)
servers=()
stop() { { kill -KILL "${servers[@]}" && wait "${servers[@]}"; } 2>/dev/null || true; }
trap 'stop; rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>$version</version></dependency>
    <dependency><groupId>io.dropwizard.metrics</groupId><artifactId>metrics-core</artifactId><version>4.2.30</version></dependency>
    <dependency><groupId>org.xerial.snappy</groupId><artifactId>snappy-java</artifactId><version>1.1.10.7</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib
password=$(od -An -N8 -tx1 /dev/urandom | tr -d ' ')
keytool -genkeypair -keyalg EC -dname CN=localhost -ext san=ip:127.0.0.1 -keystore keys.p12 -storepass "$password" 2>/dev/null
keytool -exportcert -rfc -keystore keys.p12 -storepass "$password" >trust.pem

mode() { (exec 3<>"/dev/tcp/127.0.0.1/$((base + $1))" && echo srvr >&3 && timeout 1 sed -n 's/^Mode: //p' <&3) 2>/dev/null || true; }

# await_mode ID...   waits until each server leads or follows, and one of them leads; sets $leader
await_mode() {
  local id current serving
  for ((try = 0; try < 600; try++)); do
    leader='' serving=0
    for id; do
      current=$(mode "$id")
      [ -z "$current" ] || serving=$((serving + 1))
      [ "$current" != leader ] || leader=$id
    done
    if [ -n "$leader" ] && [ $serving = $# ]; then return; fi
    sleep 0.2
  done
  echo "NOT reproduced: no leader was elected." && exit 1
}

# measure TLS ASYNC_CLOSE   suspends the leader, and sets $seconds to the time until another server leads
measure() {
  local id others=() start
  base=$((20000 + RANDOM % 1000 * 10))
  for id in 1 2 3; do
    mkdir "$1-$2-$id" && echo $id >"$1-$2-$id/myid"
    printf '%s\n' tickTime=500 initLimit=60 syncLimit=12 "dataDir=$work/$1-$2-$id" "clientPort=$((base + id))" \
      clientPortAddress=127.0.0.1 admin.enableServer=false "sslQuorum=$1" ssl.quorum.{protocol,enabledProtocols}=TLSv1.3 \
      "ssl.quorum.trustStore.location=$work/trust.pem" ssl.quorum.keyStore.{"location=$work/keys.p12","password=$password"} >$id.cfg
    for peer in 1 2 3; do echo "server.$peer=127.0.0.1:$((base + 3 + peer)):$((base + 6 + peer))"; done >>$id.cfg
    java -XX:TieredStopAtLevel=1 "-Dzookeeper.learner.closeSocketAsync=$2" -cp 'lib/*' \
      org.apache.zookeeper.server.quorum.QuorumPeerMain "$work/$id.cfg" >/dev/null 2>&1 &
    servers[id]=$!
  done
  await_mode 1 2 3
  for id in 1 2 3; do [ $id = "$leader" ] || others+=("$id"); done
  kill -STOP "${servers[leader]}"
  start=$SECONDS
  await_mode "${others[@]}"
  seconds=$((SECONDS - start))
  echo "sslQuorum=$1, closeSocketAsync=$2: new leader after $seconds s"
  stop
  servers=()
}

echo "ZooKeeper $version"
measure false false
plain=$seconds
measure true false
tls=$seconds
measure true true
if ((tls >= 11 && plain < 11 && seconds < 11)); then
  echo "Reproduced."
else
  echo "NOT reproduced: the behavior has changed." && exit 1
fi
