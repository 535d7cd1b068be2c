#!/usr/bin/env bash
# What the tests of AWS have in common: an emulator on the first machine, and machines that boot as its instances. Sourced.
. /source/docker/tests/steps.sh
emulator=http://10.77.0.1:5000
export AWS_ENDPOINT_URL=$emulator AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test AWS_DEFAULT_REGION=us-east-1
export AWS_EC2_METADATA_DISABLED=true AWS_PAGER=
# Of the machines of a cluster, for lack of a name server.
names=$'10.77.0.1 one.one.internal\n10.77.0.2 two.one.internal\n10.77.0.3 three.one.internal'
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

# Starts the emulator, which has a network: $vpc, and $subnets and $zones with commas.
emulate() {
  moto_server -H 0.0.0.0 -p 5000 >/out/moto.log 2>&1 &
  await curl -fs -o /dev/null "$emulator/moto-api/"
  aws ec2 describe-subnets --query 'Subnets[].[VpcId, SubnetId, AvailabilityZone]' --output text >/tmp/subnets
  vpc=$(head -n 1 /tmp/subnets | cut -f 1)
  subnets=$(cut -f 2 /tmp/subnets | paste -s -d ,)
  zones=$(cut -f 3 /tmp/subnets | paste -s -d ,)
}

# stack TEMPLATE PARAMETER=VALUE...   creates the stack "one" of this release
stack() {
  local template=$1 parameter release
  parameters=() # an update needs them again
  shift
  release=$(echo /source/packaging/target/release/headrace-*-linux-*.tar.gz)
  aws s3 mb s3://releases
  aws s3 cp --no-progress "$release" s3://releases/headrace.tar.gz
  for parameter in "$@" Release=s3://releases/headrace.tar.gz "ReleaseSha256=$(sha256sum "$release" | cut -d ' ' -f 1)"; do
    parameters+=("ParameterKey=${parameter%%=*},ParameterValue=${parameter#*=}") # commas of a value have a backslash
  done
  aws cloudformation create-stack --stack-name one --capabilities CAPABILITY_IAM --template-body "file://$template" \
    --parameters "${parameters[@]}"
  aws cloudformation wait stack-create-complete --stack-name one
  describe
}
# update TEMPLATE RELEASE   gives the stack another archive
update() {
  # The emulator updates only what has changed itself: see findings/moto-update-ignores-sub.sh.
  sed 's/^    Type: AWS::EC2::LaunchTemplate$/&\n    Metadata: {Updated: true}/' "$1" >/tmp/updated.yaml
  aws cloudformation update-stack --stack-name one --capabilities CAPABILITY_IAM --template-body file:///tmp/updated.yaml \
    --parameters "${parameters[@]/"s3://releases/headrace.tar.gz"/$2}"
  aws cloudformation wait stack-update-complete --stack-name one
  describe
}
# Notes the resources of the stack, and what its instances are to run.
describe() {
  # Asked once: each call of aws takes a second of a processor.
  aws cloudformation describe-stack-resources --stack-name one --query 'StackResources[].[LogicalResourceId, PhysicalResourceId]' \
    --output text >/out/resources
  aws ec2 describe-launch-template-versions --launch-template-id "$(resource Template)" --versions '$Latest' \
    --query 'LaunchTemplateVersions[0].LaunchTemplateData.UserData' --output text | base64 -d >/out/user-data
}
resource() { sed -n "s/^$1\t//p" /out/resources; }
# instance_of GROUP [FIELDS]
instance_of() {
  aws autoscaling describe-auto-scaling-groups --auto-scaling-group-names "$(resource "$1")" \
    --query "AutoScalingGroups[0].Instances[0].${2:-InstanceId}" --output text
}
# Has a group replace its instance.
lose() {
  aws autoscaling terminate-instance-in-auto-scaling-group --instance-id "$(instance_of "$1")" --no-should-decrement-desired-capacity
}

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
  read -r instance zone <<<"$(instance_of "$1" '[InstanceId, AvailabilityZone]')"
  signals=/out/signals-$me
  : >"$signals"
  python3 /source/docker/tests/metadata.py "$instance" "$zone" /out/user-data "$signals" "$address" "$3" 2>"/out/metadata-$me.log" &
  metadata=$!
  truncate -s 4G "/shared/disk-$me" # which leaves one that is there as it is
  loop=$(losetup -f --show "/shared/disk-$me")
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
    aws ssm get-parameter --with-decryption --name "/headrace/one/$file" --query Parameter.Value --output text >/root/$file
  done
  export HEADRACE_CONTROLLER=$1 HEADRACE_USER=admin HEADRACE_PASSWORD_FILE=/root/admin-password HEADRACE_TRUST=/root/authority.pem
}
