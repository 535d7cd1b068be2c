#!/usr/bin/env bash
# Deploys stack.yaml on three hosts and points the client at it. Source this file.
# shellcheck source=docker/tests/steps.sh
. /source/docker/tests/steps.sh
dump_logs() {
  docker service ls
  docker service ps --no-trunc headrace_server
  docker service logs --tail 400 headrace_server
}
# section TITLE   runs the commands in that section of the guide
section() { eval "$(sed -n "/^## $1\$/,/^## /s/^    //p" /source/docs/operations/swarm.md)"; }
# join_swarm HOST [OPTION]...
join_swarm() {
  await docker -H "tcp://$1:2375" info
  docker -H "tcp://$1:2375" load -q -i /images/headrace.tar
  docker -H "tcp://$1:2375" swarm join "${@:2}" --token "$(docker swarm join-token -q worker)" 10.77.0.1:2377
}
# nodes HOST COUNT   checks that HOST reports COUNT cluster nodes
nodes() { has_metric "$1" headrace_cluster_nodes "$2"; }

step "three hosts form a swarm"
moto_server -H 0.0.0.0 -p 5000 >/out/s3.log 2>&1 &
docker_engine
image
docker swarm init --advertise-addr 10.77.0.1
for host in m2 m3; do join_swarm $host; done

step "the stack is deployed as documented: all three hosts are ready"
mkdir /root/stack && cp /images/headrace/docker/stack.yaml /root/stack && cd /root/stack
export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=confidential TIER2='s3://streams/headrace?endpoint=http://10.77.0.1:5000'
await aws --endpoint-url http://10.77.0.1:5000 s3 mb s3://streams
section Deploy
for host in m1 m2 m3; do await curl -fsk "https://$host:10081/health/ready"; done
balancer m1:9190 m{1,2,3}:9090:10081
export HEADRACE_CONTROLLER=tls://m1:9190 HEADRACE_USER=admin
export HEADRACE_PASSWORD_FILE=/root/stack/security/admin-password HEADRACE_TRUST=/root/stack/security/authority.pem
