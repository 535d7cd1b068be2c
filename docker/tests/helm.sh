#!/usr/bin/env bash
# Starts Kubernetes with images of the previous and current versions, to test docs/operations/kubernetes.md. Source this file.
# shellcheck source=docker/tests/kubernetes.sh
. /source/docker/tests/kubernetes.sh
dump_logs() {
  kubectl get pods -o wide
  kubectl get events
  for pod in $(kubectl get pods -o name); do kubectl logs --prefix --tail 150 "$pod"; done
}

# section TITLE   runs the commands in that section of the page
section() { eval "$(sed -n "/^## $1\$/,/^## /s/^    //p" /source/docs/operations/kubernetes.md)"; }
headrace() { /images/headrace/headrace "$@"; }
helm() { command helm "$@" --values /root/small.yaml --timeout 10m; }
cat >/root/small.yaml <<END
javaOptions: $HEADRACE_JAVA_OPTS
server: &small {resources: {requests: {cpu: 100m}}}
cluster: {zookeeper: *small, bookies: *small, nodes: *small}
END

# connect HOST DIR   points the client at an empty server; DIR holds the CA certificate and password
connect() {
  export HEADRACE_CONTROLLER=tls://$1:9090 HEADRACE_USER=admin
  export HEADRACE_PASSWORD_FILE=$PWD/$2/admin-password HEADRACE_TRUST=$PWD/$2/authority.pem
  next=0
}
# while_writing COMMAND...
while_writing() {
  start_writer "$next" 100
  "$@"
  stop_writer
  step "* the maximum write latency during the previous step was $slowest"
}
# all_run IMAGE   checks that all pods run that image
all_run() { [ "$(kubectl get pods -o 'jsonpath={range .items[*]}{.spec.containers[0].image}{"\n"}{end}' | sort -u)" = "$1" ]; }

# Starts an S3 emulator with the bucket "streams" and writes its endpoint and credentials to s3.env.
bucket() {
  export AWS_ENDPOINT_URL=http://10.77.0.1:5000 AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test
  env | grep ^AWS_ >s3.env
  daemon moto_server -H 0.0.0.0 -p 5000
  await aws s3 mb s3://streams
}

step "a Kubernetes cluster starts on three machines"
docker_engine --iptables=false
image
# The guide installs this version and upgrades it to a patch release, for which the same build stands in.
old=registry.example/headrace:0.4.0 current=registry.example/headrace:0.5.0 new=registry.example/headrace:0.5.1
docker tag headrace $current
docker tag headrace $new
if [ -d /previous ]; then previous_image docker headrace $old; else docker tag headrace $old; fi
tar -c -C /usr/bin catatonit | docker import -c 'ENTRYPOINT ["/catatonit", "-P"]' - registry.example/pause:1
docker save -o /shared/new.tar $old $current $new registry.example/pause:1
kill "$(cat /run/docker.pid)"
control_plane
mv /shared/new.tar /shared/images.tar
kubernetes_node
await kubectl wait --for condition=Ready node/m{1,2,3}
# Let the client resolve names as it would in a pod.
printf 'nameserver 10.77.0.1\nsearch cluster.local\noptions ndots:5\n' >/etc/resolv.conf
mkdir /root/own && cd /root/own && ln -s /images/headrace/docker .
