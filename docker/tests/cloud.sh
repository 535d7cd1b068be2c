#!/usr/bin/env bash
# What the tests of AWS have in common: an emulator on the first machine, and machines that boot as its instances. Sourced.
. /source/docker/tests/steps.sh
emulator=http://10.77.0.1:5000
export AWS_ENDPOINT_URL=$emulator AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_DEFAULT_REGION=us-east-1
export AWS_EC2_METADATA_DISABLED=true AWS_PAGER=
stack=streams
release=$(echo /source/server/packaging/target/release/headrace-*-linux-*.tar.gz)
# Of the machines of a cluster, for lack of a name server.
names=$'10.77.0.1 one.streams.internal\n10.77.0.2 two.streams.internal\n10.77.0.3 three.streams.internal'
# cloud-init gives it another one, as to an instance.
me=$(hostname)
loop=
# How soon data goes to the bucket. Much sooner, a client that writes for minutes would keep the emulator busy.
delay=20s
finish() {
  [ -z "$loop" ] || losetup -d "$loop"
  machine journalctl --no-pager -n 500
  machine cat /var/log/cloud-init-output.log
}

# call SERVICE PATH [OPTION OF CURL]...   Each call of aws would take a second of a processor, and the emulator checks no signature.
call() {
  curl -sS --fail-with-body -H "Authorization: AWS4-HMAC-SHA256 Credential=test/20260101/$AWS_DEFAULT_REGION/$1/aws4_request, Signature=0" \
    -w '\n' "${@:3}" "$emulator/$2"
}
# ask SERVICE ACTION [NAME=VALUE | NAME@FILE]...
ask() {
  local pair form=(-d "Action=$2")
  for pair in "${@:3}"; do form+=(--data-urlencode "$pair"); done
  call "$1" "" "${form[@]}"
}
# values ELEMENT   of an answer, one in each line
values() { grep -oE "<$1>[^<]*" | cut -d '>' -f 2; }

# Starts the emulator, which has a bucket for releases and a network: $vpc, and $subnets and $zones with commas.
emulate() {
  moto_server -H 0.0.0.0 -p 5000 >/out/moto.log 2>&1 &
  await curl -fs -o /dev/null "$emulator/moto-api/"
  call s3 releases -X PUT
  checksum=$(sha256sum "$release" | cut -d ' ' -f 1)
  ask ec2 DescribeSubnets >/tmp/subnets
  vpc=$(values vpcId </tmp/subnets | uniq)
  subnets=$(values subnetId </tmp/subnets | paste -s -d ,)
  zones=$(values availabilityZone </tmp/subnets | paste -s -d ,)
}
# upload NAME   of this release
upload() { call s3 "releases/$1" -T "$release"; }

# deploy Create|Update TEMPLATE ARCHIVE   with $parameters
deploy() {
  local parameter number=0 form=()
  for parameter in "${parameters[@]}" "Release=s3://releases/$3" "ReleaseSha256=$checksum"; do
    number=$((number + 1))
    form+=("Parameters.member.$number."{"ParameterKey=${parameter%%=*}","ParameterValue=${parameter#*=}"})
  done
  ask cloudformation "$1Stack" "StackName=$stack" Capabilities.member.1=CAPABILITY_IAM "TemplateBody@$2" "${form[@]}"
  [ "$(ask cloudformation DescribeStacks "StackName=$stack" | values StackStatus)" = "${1^^}_COMPLETE" ]
  describe
}
# create TEMPLATE PARAMETER=VALUE...   the stack, of the archive headrace.tar.gz
create() {
  parameters=("${@:2}")
  deploy Create "$1" headrace.tar.gz
}
# update TEMPLATE   gives the stack another archive, and deletes the first one
update() {
  upload next.tar.gz
  call s3 releases/headrace.tar.gz -X DELETE
  # The emulator updates only what has changed itself: see findings/moto-update-ignores-sub.sh.
  sed 's/^    Type: AWS::EC2::LaunchTemplate$/&\n    Metadata: {Updated: true}/' "$1" >/tmp/updated.yaml
  deploy Update /tmp/updated.yaml next.tar.gz
}
# Notes the resources of the stack, and what its instances are to run.
describe() {
  ask cloudformation DescribeStackResources "StackName=$stack" |
    values '(Logical|Physical)ResourceId' | paste - - >/out/resources
  ask ec2 DescribeLaunchTemplateVersions "LaunchTemplateId=$(resource Template)" 'LaunchTemplateVersion.1=$Latest' |
    values userData | base64 -d >/out/user-data
}
resource() { sed -n "s/^$1\t//p" /out/resources; }
# instance_of GROUP [FIELD]
instance_of() { ask autoscaling DescribeAutoScalingGroups "AutoScalingGroupNames.member.1=$(resource "$1")" | values "${2:-InstanceId}"; }
# Has a group replace its instance.
lose() { ask autoscaling TerminateInstanceInAutoScalingGroup "InstanceId=$(instance_of "$1")" ShouldDecrementDesiredCapacity=false; }

# boot GROUP DISK NUMBER   starts what a group has in place of an instance, with its volume on a loop device; returns when it has
# signalled that it is ready, and fails when it has signalled a failure
boot() {
  local address volume instance zone
  address=$(hostname -I | tr ' ' '\n' | grep ^10.77)
  volume=$(resource "$2")
  # What makes this system an image for EC2.
  cat >/etc/cloud/cloud.cfg.d/90.cfg <<'CLOUD'
datasource_list: [Ec2]
datasource: {Ec2: {metadata_urls: ["http://127.0.0.1:1338"], strict_id: false}}
network: {config: disabled}
CLOUD
  echo 'policy: enabled' >/etc/cloud/ds-identify.cfg
  mkdir -p /etc/systemd/system.conf.d
  cat >/etc/systemd/system.conf.d/aws.conf <<MANAGER
[Manager]
DefaultEnvironment=AWS_ENDPOINT_URL=$emulator AWS_ENDPOINT_URL_CLOUDFORMATION=http://127.0.0.1:1338 AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:1338/ HEADRACE_JAVA_OPTS=-XX:TieredStopAtLevel=1 HEADRACE_TIER2_DELAY=$delay
MANAGER
  # For each part of a download the emulator would read the whole archive.
  mkdir -p /root/.aws
  printf '[default]\ns3 =\n  multipart_threshold = 1GB\n' >/root/.aws/config
  instance=$(instance_of "$1")
  zone=$(instance_of "$1" AvailabilityZone)
  signals=/out/signals-$me
  : >"$signals"
  python3 /source/docker/tests/metadata.py "$instance" "$zone" /out/user-data "$signals" "$address" "$3" 2>"/out/metadata-$me.log" &
  metadata=$!
  truncate -s 4G "/shared/$volume" # which leaves one that is there as it is
  loop=$(losetup -f --show "/shared/$volume")
  echo "L /dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_${volume/-/} - - - - $loop" >/etc/tmpfiles.d/disk.conf
  booted
  await grep -q . "$signals"
  losetup -d "$loop" # when it is no longer mounted
  loop=
  grep -qx SUCCESS "$signals"
}
# says TEXT   waits until the instance's system log has it
says() { await bash -c 'podman logs machine | grep -F -- "$1"' - "$1"; }
# The instance is gone, but not its disk.
gone() {
  podman rm -f -t 0 machine
  kill "$metadata"
}

# Logs in as the administrator whom the stack names: administrator ADDRESS
administrator() {
  for file in authority.pem admin-password; do
    call ssm "" -H 'X-Amz-Target: AmazonSSM.GetParameter' --json "{\"Name\": \"/headrace/$stack/$file\", \"WithDecryption\": true}" |
      python3 -c 'import json, sys; print(json.load(sys.stdin)["Parameter"]["Value"])' >/root/$file
  done
  export HEADRACE_CONTROLLER=$1 HEADRACE_USER=admin HEADRACE_PASSWORD_FILE=/root/admin-password HEADRACE_TRUST=/root/authority.pem
}

# printed TEXT [SCRIPT OF SED]   the blocks of commands in docs/operations/aws.md that have a text, with what a user fills in
printed() {
  awk -v RS= -v text="$1" '/^    / && index($0, text) { print; found = 1 } END { exit !found }' /source/docs/operations/aws.md |
    sed -e "s/vpc-…/$vpc/; s/subnet-…/${subnets%%,*}/; s/eu-west-1/$AWS_DEFAULT_REGION/" \
      -e "s|Release=[^ ]*|Release=s3://releases/headrace.tar.gz|; s/Sha256=…/Sha256=$checksum/" -e "${2:-}"
}
follow() { printed "$@" | bash -eux; }

# Removes the stack as the page says. The emulator leaves its zone of names, but like AWS deletes only one that is empty.
remove() {
  describe
  follow '$stack' "s/stack=streams/stack=$stack/"
  aws route53 delete-hosted-zone --id "$(resource Names)"
}
# Whether only the bucket of releases is left. The disks of a stack do not count: the emulator never deletes them.
nothing_is_left() {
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
# snapshot DISK   prints the id of a new one, which the emulator never makes by itself
snapshot() { ask ec2 CreateSnapshot "VolumeId=$(resource "$1")" Description=backup | values snapshotId; }
