#!/usr/bin/env bash
# Shared helpers for the AWS tests; see emulator/__main__.py. Source this file. Most helpers act on the stack named $stack.
# shellcheck source=docker/tests/steps.sh
. /source/docker/tests/steps.sh
export AWS_ENDPOINT_URL=http://10.20.0.2:5000 AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_DEFAULT_REGION=us-east-1 AWS_PAGER=
export archive lost # for the tests and the commands of the guide
stack=streams
archive=$(find /source/server/packaging/target/release -name '*.tar.gz' ! -name '*-linux-*')
cd /root || exit

dump_logs() {
  for instance in $(podman ps --format '{{.Names}}'); do podman exec "$instance" journalctl >"/out/$instance.log"; done
  tail -n 50 /out/emulator.log /out/denied
}
# Loop devices belong to the host. A mounted one is detached when this machine exits.
release_volumes() {
  local status=$? volume
  for volume in /shared/vol-*; do losetup -n -O NAME -j "$volume" | xargs -r losetup -d; done
  return $status
}
trap 'release_volumes && on_exit || on_exit' EXIT

emulate() {
  ln -s /images/headrace/{aws,headrace} .
  touch /out/denied
  python3 -B /source/docker/tests/emulator >/out/emulator.log 2>&1 &
  await emulator deny
}
# emulator COMMAND [NAME]   reads the state of the stack, or injects a fault; this avoids the AWS CLI, which costs a CPU second
emulator() { curl -fsS "$AWS_ENDPOINT_URL/emulator/$1?stack=$stack&name=${2:-}"; }
# on GROUP COMMAND...   runs a command on a group's instance
on() { podman exec -e AWS_ENDPOINT_URL -e AWS_DEFAULT_REGION "$(emulator instance "$1")" "${@:2}"; }
# has_logged GROUP PATTERN   checks the journal of a group's instance
has_logged() { on "$1" journalctl -q --grep "$2"; }
# is_replaced GROUP INSTANCE   checks that the successor of an instance has signalled success
is_replaced() { [ "$(emulator instance "$1")" != "$2" ] && grep "SUCCESS from $(emulator instance "$1")$" /out/emulator.log; }
# lose GROUP   lets a group's instance vanish without closing its connections, and sets $lost to its ID
lose() { lost=$(emulator instance "$1") && emulator vanish "$1"; }
has_alarm() { emulator alarms | grep -x "$1"; }

# follow TEXT [SED_SCRIPT]   runs the command blocks of docs/operations/aws.md that contain TEXT in this shell
follow() {
  local commands
  commands=$(awk -v RS= -v text="$1" '/^    / && index($0, text) { print; found = 1 } END { exit !found }' /source/docs/operations/aws.md)
  eval "$(sed -e "s/RELEASES/releases/; s/eu-west-1/$AWS_DEFAULT_REGION/; s/\bstreams\b/$stack/g" -e "${2:-}" <<<"$commands")"
}
# Starts the emulator, uploads the release and creates the network. Defines the guide's variables and its deploy function.
prepare_account() {
  emulate
  follow 'aws s3 mb'
  follow aws/network.yaml
}
# create_single [PARAMETER=VALUE]...
create_single() { follow Topology=single "s|Topology=single|& ${*@Q}|"; }
# rejects STATUS REASON COMMAND...   checks that a stack operation fails, is rolled back, and logs the reason
rejects() {
  ! "${@:3}" || return 1
  [ "$(emulator status)" = "$1" ]
  follow Maintenance/ >/out/maintenance.log
  grep -F -- "$2" /out/maintenance.log
}
# Configures the clients with the stack's address and credentials.
use_admin() {
  follow 'aws credentials'
  HEADRACE_CONTROLLER=$(emulator output Controller)
  export HEADRACE_CONTROLLER HEADRACE_USER=admin HEADRACE_PASSWORD_FILE=/root/admin-password HEADRACE_TRUST=/root/authority.pem
}
# Deletes the stack, and sets $id, $bucket and $secrets for a restore or purge.
remove() { follow stack-delete-complete; }
# Prints the final snapshots of the stack with the ID $id, separated by commas.
final_snapshots() { ./headrace aws purge "${id:?}" | grep ^snapshot | sort -k 4 | cut -d ' ' -f 2 | paste -s -d ,; }
# is_tiered MACHINE...   checks that no data is waiting for long-term storage
is_tiered() {
  local name
  for name; do
    curl -fs --cacert authority.pem -u "admin:$(<admin-password)" "https://$name.$stack.internal:10081/health" |
      grep -E '"waitingBytes" ?: ?0\b' || return 1
  done
}

# check_remaining NAME...   checks that the account has no other billed resources
check_remaining() {
  {
    aws s3api list-buckets --query 'Buckets[].[Name]' --output text
    aws cloudformation describe-stacks --query 'Stacks[].[StackName]' --output text
    aws ec2 describe-snapshots --filters Name=description,Values=final --query 'Snapshots[].[SnapshotId]' --output text
    aws ec2 describe-volumes --filters Name=tag-key,Values=headrace --query 'Volumes[].[VolumeId]' --output text
    aws secretsmanager list-secrets --query 'SecretList[].[Name]' --output text
    aws logs describe-log-groups --query 'logGroups[].[logGroupName]' --output text
    podman ps -q
  } | diff -B - <(printf '%s\n' "$@")
}
finish() {
  step "the roles allowed every request, and no machine looked up a name before it existed"
  ! grep . /out/denied || exit 1
  ! grep -E ' (one|two|three|bootstrap)\.[^ ]*\.internal exists, but' /out/emulator.log || exit 1
  step ""
}
