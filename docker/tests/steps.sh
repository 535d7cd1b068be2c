# shellcheck shell=bash
# Shared test helpers. Sourced on the test machine, which has the source tree in /source, the unpacked archive in /images/headrace, the
# client in /client, and /out for logs and results.
set -euo pipefail
current_step=
# These processes are too short-lived to benefit from C2.
export HEADRACE_JAVA_OPTS=-XX:TieredStopAtLevel=1

# step TEXT   completes the previous step and starts a new one; TEXT is the expected outcome. A leading * marks an untimed result.
step() {
  [ -z "$current_step" ] || printf '%s\t%s\n' "$((SECONDS - began))" "$current_step" >>/out/results
  current_step=$1 began=$SECONDS
  [ -z "$current_step" ] || echo "== $current_step"
}

on_exit() {
  local status=$?
  if [ -n "$current_step" ]; then
    printf 'failed\t%s\n' "$current_step" >>/out/results
  fi
  [ "$status" -eq 0 ] || dump_logs 2>&1 | tail -n 2000 >/out/end.log || true
  exit "$status"
}
trap on_exit EXIT

# Tests override this to collect logs on failure.
dump_logs() { :; }

# await COMMAND...   retries a command until it succeeds, for up to ten minutes because the CPUs may be shared
await() {
  local end=$((SECONDS + 600)) tenths=0
  until "$@" >/tmp/await.log 2>&1; do
    [ $SECONDS -lt $end ] || {
      echo "timed out waiting for: $*"
      cat /tmp/await.log
      return 1
    }
    sleep 0.$((tenths < 5 ? ++tenths : 5))
  done
}

# Runs the Pravega client; see Client.java. Class loading dominates its run time, so the first writer creates a CDS archive for later runs.
client() {
  local java=(timeout 1500 java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:ActiveProcessorCount=8 -cp '/client/lib/*')
  if [ -f /client/archive/classes.jsa ]; then
    "${java[@]}" -XX:SharedArchiveFile=/client/archive/classes.jsa Client "$@"
  elif [ "$1" = write ] && mkdir /client/archive 2>/dev/null; then
    "${java[@]}" -XX:DumpLoadedClassList=/client/archive/list Client "$@" || return
    "${java[@]}" -Xshare:dump -XX:SharedClassListFile=/client/archive/list -XX:SharedArchiveFile=/client/archive/new >/dev/null &&
      mv /client/archive/new /client/archive/classes.jsa || true
  else
    "${java[@]}" Client "$@"
  fi
}

# The package runs "headrace prepare" in the background. That costs 30 CPU seconds, more than it saves in a test, so
# it is masked. Tests that check its output clear this variable.
mask_prepare=systemd.mask=headrace-prepare.service

# Installs this version at the package's path and sets $headrace to it. Reuses the CDS archive from the release test, if available; an
# archive is only valid for the JVM, path and jars that created it.
install_current() {
  headrace=/usr/lib/headrace
  if [ -d /images/prepared ]; then cp -a /images/prepared $headrace; else cp -a /images/headrace $headrace; fi
}

# boot_systemd [PODMAN_OPTION]...   boots a copy-on-write clone of this system with systemd, in the same network
boot_systemd() {
  mkdir -p /run/booted
  mountpoint -q /run/booted || mount --bind / /run/booted
  echo "HEADRACE_JAVA_OPTS=$HEADRACE_JAVA_OPTS" >/etc/default/headrace
  podman run -d -t --name machine --privileged --systemd=always --network=host --uts=host --no-hosts "$@" --rootfs /run/booted:O \
    /sbin/init SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 systemd.unified_cgroup_hierarchy=0 systemd.mask=docker.service \
    systemd.mask={containerd,docker-registry,prometheus}.service $mask_prepare
}
machine() { podman exec machine "$@"; }

# Simulates an operator's shell on a systemd machine: runs commands from /out/HOST.in and writes their output to /out/HOST.out.
operator_shell() {
  cp /source/server/packaging/target/release/headrace_*.deb /root/headrace.deb
  # Exclude the jars, which must come from the package.
  [ ! -d /images/prepared ] || { mkdir /usr/lib/headrace && tar -c -C /images/prepared --exclude '*.jar' lib | tar -x -C /usr/lib/headrace; }
  touch "/out/$(hostname).in"
  boot_systemd -v /shared:/srv/shared
  await machine systemctl is-active dbus
  tail -n +1 -f "/out/$(hostname).in" | podman exec -i -w /root machine bash >"/out/$(hostname).out" 2>&1 &
}

# start_writer FIRST PER_SECOND   writes events in the background, starting at FIRST. stop_writer stops the writer and sets $next (the total
# event count) and $slowest (the maximum acknowledgement latency).
start_writer() {
  rm -f /tmp/until /out/writer.log
  first=$1
  UNTIL=/tmp/until client write events "$1" 100 "$2" >/out/writer.log 2>&1 &
  writer=$!
  await grep -q connected /out/writer.log
}
stop_writer() {
  touch /tmp/until
  wait $writer || {
    tail -n 50 /out/writer.log
    return 1
  }
  cat /out/writer.log >>/out/writers.log # the next writer overwrites the log; keep it for diagnosing slow writes
  next=$((first + $(sed -n 's/^wrote \([0-9]*\) .*/\1/p' /out/writer.log)))
  slowest=$(sed -n 's/.*slowest in //p' /out/writer.log)
  echo "wrote up to $next; the maximum write latency was $slowest"
}

# balancer HOST:PORT HOST:PORT:HTTP_PORT...   starts the load balancer from docs/operations/runbooks.md on the first address, with the other
# addresses as controller backends
balancer() {
  local node
  {
    sed -n '/^    listen controllers/,/^      default-server/p' /source/docs/operations/runbooks.md | sed "s/bind .*/bind $1/"
    for node in "${@:2}"; do echo "server ${node//:/-} ${node%:*} port ${node##*:}"; done
  } >/root/haproxy.cfg
  haproxy -db -f /root/haproxy.cfg >/out/balancer.log 2>&1 &
  await bash -c "</dev/tcp/${1/://}"
}

docker_engine() {
  dockerd "$@" >>"/out/dockerd-$(hostname).log" 2>&1 &
  await docker info
}

# Builds the image from the archive as described in the Dockerfile. No registry is available, so the base image is built from Debian.
build_image() (
  docker import /cache/jre-25.tar eclipse-temurin:25-jre-noble
  docker tag eclipse-temurin:25-jre-noble maven:3.10-eclipse-temurin-25 # Docker looks it up, although its stage does not run
  cp -a /images/headrace /root/build && cd /root/build
  # Match the size of a published image, which is built from source with only two native libraries each for RocksDB and Zstandard.
  python3 - lib/rocksdbjni-*.jar lib/zstd-jni-*.jar <<'END'
import os, sys, zipfile
for path in sys.argv[1:]:
    with zipfile.ZipFile(path) as jar, zipfile.ZipFile("/root/jar", "w", zipfile.ZIP_DEFLATED) as smaller:
        for entry in jar.infolist():
            if entry.filename.endswith(("-linux64.so", "-linux-aarch64.so", ".class")) or entry.filename.startswith(("META-INF/", "linux/")):
                smaller.writestr(entry, jar.read(entry))
    os.replace("/root/jar", path)
END
  eval "$(sed -n 's/^# In the unpacked archive without Java: //p' docker/Dockerfile)" >/out/build.log 2>&1 ||
    {
      tail -n 40 /out/build.log
      return 1
    }
)

# Loads the headrace image, which is built once for all tests.
image() {
  local lock
  exec {lock}>/images/lock # another test may be building the image
  flock "$lock"
  if [ -f /images/headrace.tar ]; then
    flock -u "$lock"
    docker load -q -i /images/headrace.tar
    return
  fi
  build_image
  docker save -o /images/new headrace
  mv /images/new /images/headrace.tar
  flock -u "$lock"
}

# previous_image ENGINE FROM TAG   builds an image that runs the previous release from /previous
previous_image() {
  printf 'FROM %s\nCOPY headrace /opt/previous/\nCOPY lib /opt/previous/lib\nENV PATH=/opt/previous:$PATH\n' "$2" >/root/Dockerfile.previous
  "$1" build --network none -q -f /root/Dockerfile.previous -t "$3" /previous
}

# check_version DIR   checks that the local server reports the version in DIR
check_version() {
  local version
  version=$("$1/headrace" --version)
  curl -fsk -u "admin:$(cat "$HEADRACE_PASSWORD_FILE")" https://localhost:10081/health | grep -E "\"version\" ?: ?\"${version##* }\""
}

# allows_origin HOST ORIGIN   checks that a secured server accepts requests from pages of an origin
allows_origin() {
  curl -fsik -X OPTIONS -H "Origin: $2" -H "Access-Control-Request-Method: POST" "https://$1:10081/v1/scopes/s/streams/t/events" |
    grep -i "^access-control-allow-origin: $2"
}

# check_logins USER STATUS HOST:PORT...   waits until each secured server responds with that HTTP status to the user, who has the admin's password
check_logins() {
  local server
  for server in "${@:3}"; do await has_login_status "$1" "$2" "$server"; done
}
has_login_status() { [ "$(curl -sk -o /dev/null -w '%{http_code}' -u "$1:$(cat "$HEADRACE_PASSWORD_FILE")" "https://$3/v1/openapi.json")" = "$2" ]; }

# has_metric HOST PATTERN VALUE   checks a metric of a secured server
has_metric() { curl -fsk -u "admin:$(cat "$HEADRACE_PASSWORD_FILE")" "https://$1:10081/metrics" | grep -E "^$2(\{.*\})? $3(\.0)?\$"; }
