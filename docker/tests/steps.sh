# What the tests have in common. Sourced in the machine of a test, which has the source tree in /source, the unpacked archive in
# /images/headrace, the client in /client, and /out for logs and results.
set -euo pipefail
doing=
# What the JVM's second compiler does would never pay here.
export HEADRACE_JAVA_OPTS=-XX:TieredStopAtLevel=1

# step TEXT   ends the step before, and says what is true when this one has ended. A * in front: a result that has no time.
step() {
  [ -z "$doing" ] || printf '%s\t%s\n' "$((SECONDS - began))" "$doing" >>/out/results
  doing=$1 began=$SECONDS
  [ -z "$doing" ] || echo "== $doing"
}

ended() {
  local status=$?
  if [ -n "$doing" ]; then
    printf 'failed\t%s\n' "$doing" >>/out/results
  fi
  [ "$status" -eq 0 ] || finish 2>&1 | tail -n 2000 >/out/end.log || true
  exit "$status"
}
trap ended EXIT

# For logs of what still runs when a test fails.
finish() { :; }

# await COMMAND...   repeats a command until it succeeds, for ten minutes at most: others may need the processors
await() {
  local end=$((SECONDS + 600)) tenths=0
  until "$@" >/tmp/await.log 2>&1; do
    [ $SECONDS -lt $end ] || { echo "still fails: $*"; cat /tmp/await.log; return 1; }
    sleep 0.$((tenths < 5 ? ++tenths : 5))
  done
}

# The published client of Pravega: see Client.java.
# Loading its classes is most of its work, so the first one that writes leaves an archive of them for all others.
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

# The package and an instance's boot run "headrace prepare" in the background. That takes half a minute of a processor, more than the few
# starts of a test get back. So it is switched off, except in the tests that look at what it makes: they set this to nothing.
unprepared=systemd.mask=headrace-prepare.service

# Puts this version where the package has it, and sets $headrace to that folder. If the test of the package has ended, with what that has
# prepared: an archive of classes suits only the JVM, the folder and the jars that it was made with.
installed() {
  headrace=/usr/lib/headrace
  if [ -d /images/prepared ]; then cp -a /images/prepared $headrace; else cp -a /images/headrace $headrace; fi
}

# Starts this system once more, with systemd, in the same network: booted [OPTION OF PODMAN]... Changes in there are its own.
booted() {
  mkdir -p /run/booted
  mountpoint -q /run/booted || mount --bind / /run/booted
  echo "HEADRACE_JAVA_OPTS=$HEADRACE_JAVA_OPTS" >/etc/default/headrace
  podman run -d -t --name machine --privileged --systemd=always --network=host --uts=host --no-hosts "$@" --rootfs /run/booted:O \
    /sbin/init SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 systemd.unified_cgroup_hierarchy=0 systemd.mask=docker.service \
    systemd.mask={containerd,docker-registry,prometheus}.service $unprepared
}
machine() { podman exec machine "$@"; }

# Stops the processes of a cluster on that system all at once, as a shutdown does. Each must have ended before the next one is told to.
stops_in_order() {
  machine systemctl stop system-headrace.slice # three names would be three requests, between which no order counts
  for service in server bookie zookeeper; do
    for moment in ActiveExit InactiveEnter; do machine systemctl show --value -p ${moment}TimestampMonotonic "headrace@$service"; done
  done | sort --check --numeric-sort --unique
}

# Somebody at the prompt of this machine, with systemd: does what comes to /out/HOST.in, and shows it in /out/HOST.out.
person() {
  cp /source/server/packaging/target/release/headrace_*.deb /root/headrace.deb
  # Not the jars: these must come from the package.
  [ ! -d /images/prepared ] || { mkdir /usr/lib/headrace && tar -c -C /images/prepared --exclude '*.jar' lib | tar -x -C /usr/lib/headrace; }
  touch "/out/$(hostname).in"
  booted -v /shared:/srv/shared
  await machine systemctl is-active dbus
  tail -n +1 -f "/out/$(hostname).in" | podman exec -i -w /root machine bash >"/out/$(hostname).out" 2>&1 &
}

# Writes in the background, from event FIRST on, until written is called: writes FIRST PER_SECOND. That sets $next, the number of all
# events, and $slowest, the time of the slowest acknowledgement.
writes() {
  rm -f /tmp/until /out/writer.log
  first=$1
  UNTIL=/tmp/until client write events "$1" 100 "$2" >/out/writer.log 2>&1 &
  writer=$!
  await grep -q connected /out/writer.log
}
written() {
  touch /tmp/until
  wait $writer || { tail -n 50 /out/writer.log; return 1; }
  cat /out/writer.log >>/out/writers.log # the next writer begins anew, and this one may have been slow
  next=$((first + $(sed -n 's/^wrote \([0-9]*\) .*/\1/p' /out/writer.log)))
  slowest=$(sed -n 's/.*slowest in //p' /out/writer.log)
  echo "wrote up to $next; the slowest acknowledgement took $slowest"
}

# balancer HOST:PORT HOST:PORT:HTTP_PORT...   starts a load balancer at the first address, as docs/operations/runbooks.md has it, for controllers at the others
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

# From the archive, as the Dockerfile says. Without a registry its base comes from Debian.
build_image() (
  docker import /cache/jre.tar eclipse-temurin:17-jre-noble
  docker tag eclipse-temurin:17-jre-noble maven:3.9-eclipse-temurin-17 # Docker looks it up, although its stage does not run
  cp -a /images/headrace /root/build && cd /root/build
  # The size that counts is that of a published image, which is built from the source, with only two of RocksDB's libraries.
  python3 - lib/rocksdbjni-*.jar <<'END'
import os, sys, zipfile
with zipfile.ZipFile(sys.argv[1]) as jar, zipfile.ZipFile("/root/jar", "w", zipfile.ZIP_DEFLATED) as smaller:
    for entry in jar.infolist():
        if entry.filename.endswith(("-linux64.so", "-linux-aarch64.so", ".class")) or entry.filename.startswith("META-INF/"):
            smaller.writestr(entry, jar.read(entry))
os.replace("/root/jar", sys.argv[1])
END
  eval "$(sed -n 's/^# In the unpacked archive without Java: //p' docker/Dockerfile)" >/out/build.log 2>&1 ||
    { tail -n 40 /out/build.log; return 1; }
)

# Gives this machine the image headrace, which is built once for all tests.
image() {
  local lock
  exec {lock}>/images/lock # of another test, which may be making it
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

# former_image ENGINE FROM TAG   makes an image that runs the last version, in /former, in place of this one
former_image() {
  printf 'FROM %s\nCOPY headrace /opt/former/\nCOPY lib /opt/former/lib\nENV PATH=/opt/former:$PATH\n' "$2" >/root/Dockerfile.former
  "$1" build --network none -q -f /root/Dockerfile.former -t "$3" /former
}

# runs FOLDER   whether the server on this machine says that it has the version which is in a folder
runs() {
  local version
  version=$("$1/headrace" --version)
  curl -fsk -u "admin:$(cat "$HEADRACE_PASSWORD_FILE")" https://localhost:10081/health | grep -E "\"version\" ?: ?\"${version##* }\""
}
