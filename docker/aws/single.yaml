# A single Headrace server on AWS. See docs/operations/aws.md for instructions and costs.
#
# docker/test checks this template with the AWS validator, creates it in an emulator, boots the instance with real cloud-init and systemd,
# updates the stack, and boots the replacement. "docker/test aws-recovery" starts a stack from a copy of another stack's volume, and deletes
# both. Not tested: version upgrades, and AWS itself (rules, signals, rollback, permissions, alarms, creating and restoring snapshots,
# resource deletion, Amazon Linux, ARM).
AWSTemplateFormatVersion: "2010-09-09"
Description: One Headrace server, whose disk, name and administrator outlive its instance
Parameters:
  Vpc: {Type: "AWS::EC2::VPC::Id"}
  Subnet: {Type: "AWS::EC2::Subnet::Id", Description: A subnet with access to the AWS APIs}
  Zone: {Type: "AWS::EC2::AvailabilityZone::Name", Description: The availability zone of the subnet}
  Release:
    Type: String
    AllowedPattern: "s3://[^/]+/.+\\.tar\\.gz"
    Description: S3 URL of the release archive with bundled Java for the instance architecture
  ReleaseSha256: {Type: String, AllowedPattern: "[0-9a-f]{64}", Description: From SHA256SUMS}
  InstanceType: {Type: String, Default: m7i.large}
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64
    Description: Defaults to the latest AMI, so stack updates may replace instances. Append a version (:42) to pin it
  DiskGiB: {Type: Number, Default: 100, MinValue: 20, MaxValue: 16384}
  LongTermStorage:
    Type: String
    Default: s3
    AllowedValues: [s3, disk]
    Description: Long-term storage type. Cannot be changed later. With disk, daily snapshots provide a full backup.
  Snapshot:
    Type: String
    Default: ""
    AllowedPattern: "(snap-[0-9a-f]+)?"
    Description: Snapshot to restore the volume from when creating a stack. Cannot be changed later.
Rules:
  ZoneOfSubnet:
    Assertions:
      - Assert:
          "Fn::EachMemberIn":
            - {"Fn::ValueOfAll": ["AWS::EC2::Subnet::Id", AvailabilityZone]}
            - {"Fn::RefAll": "AWS::EC2::AvailabilityZone::Name"}
        AssertDescription: Zone must match the zone of the subnet
  WholeBackup:
    RuleCondition: !Not [!Equals [!Ref Snapshot, ""]]
    Assertions:
      - Assert: !Equals [!Ref LongTermStorage, disk]
        AssertDescription: A snapshot is a backup only with LongTermStorage=disk
Conditions:
  OnDisk: !Equals [!Ref LongTermStorage, disk]
  Empty: !Equals [!Ref Snapshot, ""]
Resources:
  Storage:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        BlockPublicAcls: true
        BlockPublicPolicy: true
        IgnorePublicAcls: true
        RestrictPublicBuckets: true
      LifecycleConfiguration:
        Rules: [{Id: unfinished, Status: Enabled, AbortIncompleteMultipartUpload: {DaysAfterInitiation: 7}}]
  Disk:
    Type: AWS::EC2::Volume
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      AvailabilityZone: !Ref Zone
      Encrypted: true
      VolumeType: gp3
      Size: !Ref DiskGiB
      SnapshotId: !If [Empty, !Ref AWS::NoValue, !Ref Snapshot]
      Tags: [{Key: headrace-disk, Value: !Ref AWS::StackName}]
  Names:
    Type: AWS::Route53::HostedZone
    Properties: {Name: !Sub "${AWS::StackName}.internal", VPCs: [{VPCId: !Ref Vpc, VPCRegion: !Ref AWS::Region}]}
  Clients:
    Type: AWS::EC2::SecurityGroup
    Properties: {GroupDescription: Programs in this group reach Headrace, VpcId: !Ref Vpc}
  Server:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Lets in the group of clients only
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 9090, ToPort: 9090, SourceSecurityGroupId: !Ref Clients}
        - {IpProtocol: tcp, FromPort: 12345, ToPort: 12345, SourceSecurityGroupId: !Ref Clients}
        - {IpProtocol: tcp, FromPort: 10081, ToPort: 10081, SourceSecurityGroupId: !Ref Clients}
  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]
  Profile: {Type: "AWS::IAM::InstanceProfile", Properties: {Roles: [!Ref Role]}}
  Rights:
    Type: AWS::IAM::Policy
    Properties:
      PolicyName: headrace
      Roles: [!Ref Role]
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
            Resource: !Sub "${Storage.Arn}/*"
          - {Effect: Allow, Action: ["s3:ListBucket", "s3:ListBucketMultipartUploads"], Resource: !GetAtt Storage.Arn}
          - Effect: Allow
            Action: "s3:GetObject"
            Resource: !Sub ["arn:${AWS::Partition}:s3:::${Path}", {Path: !Select [1, !Split ["s3://", !Ref Release]]}]
          - {Effect: Allow, Action: "ec2:DescribeVolumes", Resource: "*"}
          - Effect: Allow
            Action: "ec2:AttachVolume"
            Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Disk}"
          - Effect: Allow
            Action: "ec2:AttachVolume"
            Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*"
            Condition: {StringEquals: {"aws:ResourceTag/headrace": !Ref AWS::StackName}}
          - Effect: Allow
            Action: "route53:ChangeResourceRecordSets"
            Resource: !Sub "arn:${AWS::Partition}:route53:::hostedzone/${Names}"
          - Effect: Allow
            Action: "ssm:PutParameter"
            Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/headrace/${AWS::StackName}/*"
          - Effect: Allow
            Action: "cloudwatch:PutMetricData"
            Resource: "*"
            Condition: {StringEquals: {"cloudwatch:namespace": Headrace}}
          - {Effect: Allow, Action: "cloudformation:SignalResource", Resource: !Ref AWS::StackId}
          # Session Manager access. The AWS managed policy would also expose all parameters, including other stacks' passwords.
          - Effect: Allow
            Action:
              - "ssm:UpdateInstanceInformation"
              - "ssmmessages:CreateControlChannel"
              - "ssmmessages:CreateDataChannel"
              - "ssmmessages:OpenControlChannel"
              - "ssmmessages:OpenDataChannel"
            Resource: "*"
  Template:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !Ref InstanceType
        BlockDeviceMappings: # the root volume in Amazon Linux
          - {DeviceName: /dev/xvda, Ebs: {Encrypted: true, VolumeType: gp3, VolumeSize: 10, DeleteOnTermination: true}}
        IamInstanceProfile: {Arn: !GetAtt Profile.Arn}
        SecurityGroupIds: [!Ref Server]
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
        UserData:
          Fn::Base64: !Sub
            - |
              #!/bin/bash
              set -eEuo pipefail
              export AWS_DEFAULT_REGION=${AWS::Region}
              imds=$(printenv AWS_EC2_METADATA_SERVICE_ENDPOINT || echo http://169.254.169.254)
              token=$(curl -fsS -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$imds/latest/api/token")
              me=$(curl -fsS -H "X-aws-ec2-metadata-token: $token" "$imds/latest/meta-data/instance-id")
              signal() { aws cloudformation signal-resource --stack-name '${AWS::StackId}' --logical-resource-id Group --unique-id "$me" --status "$1"; }
              trap 'echo "Command failed: $BASH_COMMAND" >&2; signal FAILURE' ERR
              aws s3 cp --no-progress '${Release}' /tmp/headrace.tar.gz
              echo '${ReleaseSha256}  /tmp/headrace.tar.gz' | sha256sum --check --quiet
              mkdir -p /opt/headrace
              tar -xzf /tmp/headrace.tar.gz -C /opt/headrace --strip-components=1 --no-same-owner
              /opt/headrace/aws/boot install '${Disk}' '${Names}' 'one.${AWS::StackName}.internal' '/headrace/${AWS::StackName}' standalone ${Tier2}
              signal SUCCESS
            # With the 3,000 IOPS of gp3, reading smaller appends in place would not reach the throughput of the volume.
            - Tier2: !If [OnDisk, "--write-once-kib 64", !Sub "--tier2 's3://${Storage}/data?region=${AWS::Region}'"]
  Group:
    # a single-instance group replaces a lost instance; updates stop the old instance first
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Rights
    CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT15M}}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        MinInstancesInService: 0
        MaxBatchSize: 1
        WaitOnResourceSignals: true
        PauseTime: PT15M
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]
    Properties:
      MinSize: "0"
      MaxSize: "1"
      DesiredCapacity: "1"
      VPCZoneIdentifier: [!Ref Subnet]
      LaunchTemplate: {LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber}
      Tags: [{Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}]
  Alarms: {Type: "AWS::SNS::Topic"}
  NotReady:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Headrace is not ready, or its instance is down. See journalctl -u headrace for details.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Name, Value: !Sub "one.${AWS::StackName}.internal"}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
  SnapshotRole:
    Type: AWS::IAM::Role
    Condition: OnDisk
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: dlm.amazonaws.com}, Action: "sts:AssumeRole"}]
      ManagedPolicyArns: [!Sub "arn:${AWS::Partition}:iam::aws:policy/service-role/AWSDataLifecycleManagerServiceRole"]
  Snapshots:
    Type: AWS::DLM::LifecyclePolicy
    Condition: OnDisk
    Properties:
      Description: Daily Headrace volume snapshots retained for a week
      State: ENABLED
      ExecutionRoleArn: !GetAtt SnapshotRole.Arn
      PolicyDetails:
        ResourceTypes: [VOLUME]
        TargetTags: [{Key: headrace-disk, Value: !Ref AWS::StackName}]
        Schedules:
          - Name: daily
            CreateRule: {Interval: 24, IntervalUnit: HOURS, Times: ["03:00"]}
            RetainRule: {Count: 7}
            CopyTags: true
Outputs:
  Controller: {Value: !Sub "tls://one.${AWS::StackName}.internal:9090"}
  ClientGroup: {Value: !Ref Clients, Description: Add client applications to this security group}
  Alarms: {Value: !Ref Alarms, Description: SNS topic notified when the server is not ready}
  Bucket: {Value: !Ref Storage, Description: "Long-term storage. Retained when the stack is deleted"}
  Disk: {Value: !Ref Disk, Description: Data volume. Snapshots are retained when the stack is deleted}
  Administrator:
    Value: !Sub "/headrace/${AWS::StackName}"
    Description: Parameter Store path of the admin password and CA certificate
