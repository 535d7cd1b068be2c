#!/usr/bin/env bash
# Shared helpers for the AWS tests: an emulator on the first machine, and machines that boot as its instances. Source this file.
# shellcheck source=docker/tests/steps.sh
. /source/docker/tests/steps.sh
emulator=http://10.77.0.1:5000
export AWS_ENDPOINT_URL=$emulator AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_DEFAULT_REGION=us-east-1
export AWS_EC2_METADATA_DISABLED=true AWS_PAGER=
stack=streams
release=$(echo /source/server/packaging/target/release/headrace-*-linux-*.tar.gz)
# /etc/hosts entries for the cluster, because there is no DNS server.
names=$'10.77.0.1 one.streams.internal\n10.77.0.2 two.streams.internal\n10.77.0.3 three.streams.internal\n10.77.0.4 one-1.streams.internal'
# Save the host name before cloud-init changes it.
me=$(hostname)
loop=
# The tiering delay. A much shorter one would overload the emulator during long writes.
delay=20s
dump_logs() {
  [ -z "$loop" ] || losetup -d "$loop"
  machine journalctl --no-pager -n 500
  machine cat /var/log/cloud-init-output.log
}
# on HOST COMMANDS   runs commands on another machine and waits; fails if that machine exits
on() {
  echo "$2" >/out/order
  mv /out/order "/out/order-$1"
  await test ! -e "/out/order-$1" -o -e /out/end.log
  [ ! -e "/out/order-$1" ]
}

# call SERVICE PATH [CURL_OPTION]...   avoids the AWS CLI, which costs a CPU second per call; the emulator ignores signatures
call() {
  curl -sS --fail-with-body -H "Authorization: AWS4-HMAC-SHA256 Credential=test/20260101/$AWS_DEFAULT_REGION/$1/aws4_request, Signature=0" \
    -w '\n' "${@:3}" "$emulator/$2"
}
# aws_query SERVICE ACTION [NAME=VALUE | NAME@FILE]...
aws_query() {
  local pair form=(-d "Action=$2")
  for pair in "${@:3}"; do form+=(--data-urlencode "$pair"); done
  call "$1" "" "${form[@]}"
}
# values ELEMENT   prints the element's values from an XML response, one per line
values() { grep -oE "<$1>[^<]*" | cut -d '>' -f 2; }

# Starts the emulator and creates the release bucket. Sets $vpc and the comma-separated $subnets and $zones.
emulate() {
  python3 /source/docker/tests/emulator.py -H 0.0.0.0 -p 5000 >/out/moto.log 2>&1 &
  await curl -fs -o /dev/null "$emulator/moto-api/"
  call s3 releases -X PUT
  checksum=$(sha256sum "$release" | cut -d ' ' -f 1)
  aws_query ec2 DescribeSubnets >/tmp/subnets
  vpc=$(values vpcId </tmp/subnets | uniq)
  subnets=$(values subnetId </tmp/subnets | paste -s -d ,)
  zones=$(values availabilityZone </tmp/subnets | paste -s -d ,)
}
# upload NAME   uploads the release archive as NAME
upload() { call s3 "releases/$1" -T "$release"; }

# deploy Create|Update TEMPLATE ARCHIVE   with $parameters
deploy() {
  local parameter number=0 form=()
  for parameter in "${parameters[@]}" "Release=s3://releases/$3" "ReleaseSha256=$checksum"; do
    number=$((number + 1))
    form+=("Parameters.member.$number."{"ParameterKey=${parameter%%=*}","ParameterValue=${parameter#*=}"})
  done
  aws_query cloudformation "$1Stack" "StackName=$stack" Capabilities.member.1=CAPABILITY_IAM "TemplateBody@$2" "${form[@]}"
  [ "$(aws_query cloudformation DescribeStacks "StackName=$stack" | values StackStatus)" = "${1^^}_COMPLETE" ]
  describe
}
# create TEMPLATE PARAMETER=VALUE...   creates the stack from headrace.tar.gz
create() {
  parameters=("${@:2}")
  deploy Create "$1" headrace.tar.gz
}
three() { cut -d , -f 1-3 <<<"$1"; }
# Creates the cluster's stack, which makes the second and third machines boot.
create_cluster() {
  upload headrace.tar.gz
  create /images/headrace/aws/cluster.yaml "Vpc=$vpc" "Subnets=$(three "$subnets")" "Zones=$(three "$zones")"
  cat >>/etc/hosts <<<"$names"
  touch /out/created
}
# update TEMPLATE   switches the stack to a new archive and deletes the old one
update() {
  upload next.tar.gz
  call s3 releases/headrace.tar.gz -X DELETE
  # The emulator only updates resources whose definition changed; see findings/moto-update-ignores-sub.sh.
  sed 's/^    Type: AWS::EC2::LaunchTemplate$/&\n    Metadata: {Updated: true}/' "$1" >/tmp/updated.yaml
  deploy Update /tmp/updated.yaml next.tar.gz
}
# list_resources STACK   prints logical and physical IDs
list_resources() { aws_query cloudformation DescribeStackResources "StackName=$1" | values '(Logical|Physical)ResourceId' | paste - -; }
# Saves the stack's resource IDs and user data.
describe() {
  list_resources "$stack" >/out/resources
  aws_query ec2 DescribeLaunchTemplateVersions "LaunchTemplateId=$(resource Template)" 'LaunchTemplateVersion.1=$Latest' |
    values userData | base64 -d >/out/user-data
}
resource() { sed -n "s/^$1\t//p" /out/resources; }
# instance_of GROUP [FIELD]
instance_of() { aws_query autoscaling DescribeAutoScalingGroups "AutoScalingGroupNames.member.1=$(resource "$1")" | values "${2:-InstanceId}"; }
# Terminates a group's instance so that the group replaces it.
terminate_instance() { aws_query autoscaling TerminateInstanceInAutoScalingGroup "InstanceId=$(instance_of "$1")" ShouldDecrementDesiredCapacity=false; }

# boot GROUP DISK NUMBER   boots the group's simulated instance with its volume on a loop device, waits for its signal, and fails unless
# that is SUCCESS
boot() {
  local address volume instance zone
  address=$(hostname -I | tr ' ' '\n' | grep ^10.77)
  volume=$(resource "$2")
  # Configure this system as an EC2 image.
  cat >/etc/cloud/cloud.cfg.d/90.cfg <<'CLOUD'
datasource_list: [Ec2]
datasource: {Ec2: {metadata_urls: ["http://127.0.0.1:1338"], strict_id: false}}
network: {config: disabled}
CLOUD
  echo 'policy: enabled' >/etc/cloud/ds-identify.cfg
  mkdir -p /etc/systemd/system.conf.d
  cat >/etc/systemd/system.conf.d/aws.conf <<MANAGER
[Manager]
DefaultEnvironment=AWS_ENDPOINT_URL=$emulator AWS_ENDPOINT_URL_CLOUDFORMATION=http://127.0.0.1:1338 AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:1338/ HEADRACE_TIER2_INLINE_MIB=0 HEADRACE_SEGMENTS_PARTITIONS=4 HEADRACE_STREAMS_PARTITIONS=1 HEADRACE_JAVA_OPTS=-XX:TieredStopAtLevel=1 HEADRACE_TIER2_DELAY=$delay
MANAGER
  # The emulator would read the whole archive for each part of a multipart download.
  mkdir -p /root/.aws
  printf '[default]\ns3 =\n  multipart_threshold = 1GB\n' >/root/.aws/config
  instance=$(instance_of "$1")
  zone=$(instance_of "$1" AvailabilityZone)
  signals=/out/signals-$me
  : >"$signals"
  python3 /source/docker/tests/metadata.py "$instance" "$zone" /out/user-data "$signals" "$address" "$3" 2>"/out/metadata-$me.log" &
  metadata=$!
  truncate -s 4G "/shared/$volume" # preserves an existing volume
  loop=$(losetup -f --show "/shared/$volume")
  echo "L /dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_${volume/-/} - - - - $loop" >/etc/tmpfiles.d/disk.conf
  boot_systemd
  await grep -q . "$signals"
  losetup -d "$loop" # takes effect on unmount
  loop=
  grep -qx SUCCESS "$signals"
}
# await_log TEXT   waits for TEXT in the instance's system log
await_log() { await bash -c 'podman logs machine | grep -F -- "$1"' - "$1"; }
# Kills the instance and keeps its volume.
kill_instance() {
  podman rm -f -t 0 machine
  kill "$metadata"
}

# use_admin ADDRESS   configures the client with the stack's admin credentials
use_admin() {
  for file in authority.pem admin-password; do
    call ssm "" -H 'X-Amz-Target: AmazonSSM.GetParameter' --json "{\"Name\": \"/headrace/$stack/$file\", \"WithDecryption\": true}" |
      python3 -c 'import json, sys; print(json.load(sys.stdin)["Parameter"]["Value"])' >/root/$file
  done
  export HEADRACE_CONTROLLER=$1 HEADRACE_USER=admin HEADRACE_PASSWORD_FILE=/root/admin-password HEADRACE_TRUST=/root/authority.pem
}

# doc_commands TEXT [SED_SCRIPT]   prints the command blocks in docs/operations/aws.md that contain TEXT, with placeholders filled in
doc_commands() {
  awk -v RS= -v text="$1" '/^    / && index($0, text) { print; found = 1 } END { exit !found }' /source/docs/operations/aws.md |
    sed -e "s/vpc-…/$vpc/; s/subnet-…/${subnets%%,*}/; s/eu-west-1/$AWS_DEFAULT_REGION/" \
      -e "s|Release=[^ ]*|Release=s3://releases/headrace.tar.gz|; s/Sha256=…/Sha256=$checksum/" -e "${2:-}"
}
follow() { doc_commands "$@" | bash -eux; }

# Deletes the stack as documented. The emulator leaves the hosted zone; as on AWS, deleting it succeeds only if it is empty.
remove() {
  describe
  follow '$stack' "s/stack=streams/stack=$stack/"
  aws route53 delete-hosted-zone --id "$(resource Names)"
}
# Checks that only the release bucket remains. Ignores stack volumes, which the emulator never deletes.
check_no_resources_left() {
  {
    aws s3api list-buckets --query 'Buckets[].Name' --output text
    aws cloudformation list-stacks --query "StackSummaries[?StackStatus!='DELETE_COMPLETE'].StackName" --output text
    aws ec2 describe-instances --filters Name=instance-state-name,Values=running --query 'Reservations[].Instances[].InstanceId' --output text
    aws ec2 describe-snapshots --filters Name=description,Values=backup --query 'Snapshots[].SnapshotId' --output text
    aws ec2 describe-volumes --filters Name=tag-key,Values=headrace-spare --query 'Volumes[].VolumeId' --output text
    aws ssm get-parameters-by-path --path /headrace --recursive --query 'Parameters[].Name' --output text
  } >/out/left
  diff -B /out/left - <<<releases
}
# snapshot DISK   creates a snapshot and prints its ID; the emulator takes no automatic snapshots
snapshot() { aws_query ec2 CreateSnapshot "VolumeId=$(resource "$1")" Description=backup | values snapshotId; }
