# One Headrace server on AWS. docs/operations/aws.md says how to start it, and what it costs.
#
# docker/test checks this template with AWS's own validator, creates it in an emulator, and boots its instance with the real
# cloud-init and systemd, updates the stack, and boots the next one. "docker/test aws-recovery" starts a stack on a copy of another's
# disk, and removes both. Untested are an update to another version, and AWS itself: rules, signals and roll-back, rights, alarms,
# that it makes snapshots and disks of them, what it deletes with a stack, Amazon Linux, and processors of ARM.
AWSTemplateFormatVersion: "2010-09-09"
Description: One Headrace server, whose disk, name and administrator outlive its instance
Parameters:
  Vpc: {Type: "AWS::EC2::VPC::Id"}
  Subnet: {Type: "AWS::EC2::Subnet::Id", Description: With a way to the APIs of AWS}
  Zone: {Type: "AWS::EC2::AvailabilityZone::Name", Description: That of the subnet}
  Release: {Type: String, AllowedPattern: "s3://[^/]+/.+\\.tar\\.gz", Description: The archive with Java for this kind of processor}
  ReleaseSha256: {Type: String, AllowedPattern: "[0-9a-f]{64}", Description: From SHA256SUMS}
  InstanceType: {Type: String, Default: m7i.large}
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/ami-amazon-linux-latest/al2023-ami-kernel-default-x86_64
    Description: The newest one, so that updates of the stack may replace the instance; a version behind it (:42) avoids that
  DiskGiB: {Type: Number, Default: 100, MinValue: 20, MaxValue: 16384}
  LongTermStorage:
    Type: String
    Default: s3
    AllowedValues: [s3, disk]
    Description: Where old data is kept, for good. With disk there is a snapshot each day, which is a whole backup.
  Snapshot:
    Type: String
    Default: ""
    AllowedPattern: "(snap-[0-9a-f]+)?"
    Description: For a new stack only, the backup that its disk begins with. It cannot be changed later.
Rules:
  ZoneOfSubnet:
    Assertions:
      - Assert: {"Fn::EachMemberIn": [{"Fn::ValueOfAll": ["AWS::EC2::Subnet::Id", AvailabilityZone]}, {"Fn::RefAll": "AWS::EC2::AvailabilityZone::Name"}]}
        AssertDescription: Zone must be that of the subnet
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
      PublicAccessBlockConfiguration: {BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true}
      LifecycleConfiguration: {Rules: [{Id: unfinished, Status: Enabled, AbortIncompleteMultipartUpload: {DaysAfterInitiation: 7}}]}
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
      AssumeRolePolicyDocument: {Version: "2012-10-17", Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]}
  Profile: {Type: "AWS::IAM::InstanceProfile", Properties: {Roles: [!Ref Role]}}
  Rights:
    Type: AWS::IAM::Policy
    Properties:
      PolicyName: headrace
      Roles: [!Ref Role]
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - {Effect: Allow, Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"], Resource: !Sub "${Storage.Arn}/*"}
          - {Effect: Allow, Action: ["s3:ListBucket", "s3:ListBucketMultipartUploads"], Resource: !GetAtt Storage.Arn}
          - {Effect: Allow, Action: "s3:GetObject", Resource: !Sub ["arn:${AWS::Partition}:s3:::${Path}", {Path: !Select [1, !Split ["s3://", !Ref Release]]}]}
          - {Effect: Allow, Action: "ec2:DescribeVolumes", Resource: "*"}
          - {Effect: Allow, Action: "ec2:AttachVolume", Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Disk}"}
          - {Effect: Allow, Action: "ec2:AttachVolume", Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*", Condition: {StringEquals: {"aws:ResourceTag/headrace": !Ref AWS::StackName}}}
          - {Effect: Allow, Action: "route53:ChangeResourceRecordSets", Resource: !Sub "arn:${AWS::Partition}:route53:::hostedzone/${Names}"}
          - {Effect: Allow, Action: "ssm:PutParameter", Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/headrace/${AWS::StackName}/*"}
          - {Effect: Allow, Action: "cloudwatch:PutMetricData", Resource: "*", Condition: {StringEquals: {"cloudwatch:namespace": Headrace}}}
          - {Effect: Allow, Action: "cloudformation:SignalResource", Resource: !Ref AWS::StackId}
          # A shell without SSH. AWS's own policy for that would also allow to read all parameters, the passwords of other stacks among them.
          - {Effect: Allow, Action: ["ssm:UpdateInstanceInformation", "ssmmessages:CreateControlChannel", "ssmmessages:CreateDataChannel", "ssmmessages:OpenControlChannel", "ssmmessages:OpenDataChannel"], Resource: "*"}
  Template:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !Ref InstanceType
        BlockDeviceMappings: [{DeviceName: /dev/xvda, Ebs: {Encrypted: true, VolumeType: gp3, VolumeSize: 10, DeleteOnTermination: true}}] # the system's disk in Amazon Linux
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
              trap 'echo "This has failed: $BASH_COMMAND" >&2; signal FAILURE' ERR
              aws s3 cp --no-progress '${Release}' /tmp/headrace.tar.gz
              echo '${ReleaseSha256}  /tmp/headrace.tar.gz' | sha256sum --check --quiet
              mkdir -p /opt/headrace
              tar -xzf /tmp/headrace.tar.gz -C /opt/headrace --strip-components=1 --no-same-owner
              /opt/headrace/aws/boot install '${Disk}' '${Names}' 'one.${AWS::StackName}.internal' '/headrace/${AWS::StackName}' standalone ${Tier2}
              signal SUCCESS
            - Tier2: !If [OnDisk, "", !Sub "--tier2 's3://${Storage}/data?region=${AWS::Region}'"]
  Group: # of one: it replaces a lost instance, and an update stops the old one first
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Rights
    CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT15M}}
    UpdatePolicy: {AutoScalingRollingUpdate: {MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT15M, SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]}}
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
      AlarmDescription: Headrace is not ready, or its instance is gone. journalctl -u headrace says why.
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
      AssumeRolePolicyDocument: {Version: "2012-10-17", Statement: [{Effect: Allow, Principal: {Service: dlm.amazonaws.com}, Action: "sts:AssumeRole"}]}
      ManagedPolicyArns: [!Sub "arn:${AWS::Partition}:iam::aws:policy/service-role/AWSDataLifecycleManagerServiceRole"]
  Snapshots:
    Type: AWS::DLM::LifecyclePolicy
    Condition: OnDisk
    Properties:
      Description: The disk of Headrace each day for a week
      State: ENABLED
      ExecutionRoleArn: !GetAtt SnapshotRole.Arn
      PolicyDetails:
        ResourceTypes: [VOLUME]
        TargetTags: [{Key: headrace-disk, Value: !Ref AWS::StackName}]
        Schedules: [{Name: daily, CreateRule: {Interval: 24, IntervalUnit: HOURS, Times: ["03:00"]}, RetainRule: {Count: 7}, CopyTags: true}]
Outputs:
  Controller: {Value: !Sub "tls://one.${AWS::StackName}.internal:9090"}
  ClientGroup: {Value: !Ref Clients, Description: Put your programs into this security group}
  Alarms: {Value: !Ref Alarms, Description: The topic that hears when the server is not ready}
  Bucket: {Value: !Ref Storage, Description: "Long-term storage. It stays when the stack is deleted"}
  Disk: {Value: !Ref Disk, Description: Its snapshots stay when the stack is deleted}
  Administrator: {Value: !Sub "/headrace/${AWS::StackName}", Description: Parameters of Systems Manager with his password and the authority}
