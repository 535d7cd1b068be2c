# A Headrace cluster on AWS: three machines in three zones, each with a ZooKeeper server, a bookie and a node. Any one may fail.
# machine.yaml adds more machines. See docs/operations/aws.md for instructions and costs.
#
# "docker/test aws-cluster" checks this template with the AWS validator, creates it in an emulator, boots three instances with real
# cloud-init and systemd, terminates one, updates the stack and replaces one, deletes a volume, and deletes the stack. Not tested: updating
# all three instances, version upgrades, address changes, and AWS itself (rules, signals, rollback, update order, permissions, alarms,
# stacks with a failed volume, resource deletion, Amazon Linux, ARM).
AWSTemplateFormatVersion: "2010-09-09"
Description: A Headrace cluster in three zones, whose disks, names and administrator outlive its instances
Parameters:
  Vpc: {Type: "AWS::EC2::VPC::Id"}
  Subnets:
    Type: "List<AWS::EC2::Subnet::Id>"
    Description: "Three subnets in different zones, with access to the AWS APIs"
  Zones:
    Type: "List<AWS::EC2::AvailabilityZone::Name>"
    Description: "The availability zones of the subnets, in the same order"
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
Rules:
  ZonesOfSubnets:
    # rules cannot check the order; an instance reports a mismatch at boot
    Assertions:
      - Assert:
          "Fn::EachMemberIn":
            - {"Fn::ValueOfAll": ["AWS::EC2::Subnet::Id", AvailabilityZone]}
            - {"Fn::RefAll": "AWS::EC2::AvailabilityZone::Name"}
        AssertDescription: Zones must match the zones of the subnets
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
  Disk1:
    Type: AWS::EC2::Volume
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties: {AvailabilityZone: !Select [0, !Ref Zones], Encrypted: true, VolumeType: gp3, Size: !Ref DiskGiB}
  Disk2:
    Type: AWS::EC2::Volume
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties: {AvailabilityZone: !Select [1, !Ref Zones], Encrypted: true, VolumeType: gp3, Size: !Ref DiskGiB}
  Disk3:
    Type: AWS::EC2::Volume
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties: {AvailabilityZone: !Select [2, !Ref Zones], Encrypted: true, VolumeType: gp3, Size: !Ref DiskGiB}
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
  Members:
    Type: "AWS::EC2::SecurityGroupIngress"
    Properties:
      GroupId: !GetAtt Server.GroupId
      IpProtocol: tcp
      FromPort: 0
      ToPort: 65535
      SourceSecurityGroupId: !GetAtt Server.GroupId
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
            Resource:
              - !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Disk1}"
              - !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Disk2}"
              - !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Disk3}"
          # Allows attaching a spare volume. Replacing a lost one through a stack update would also replace the machines needed for quorum.
          - Effect: Allow
            Action: "ec2:AttachVolume"
            Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/*"
            Condition: {StringLike: {"aws:ResourceTag/headrace-spare": !Sub "*.${AWS::StackName}.internal"}}
          - Effect: Allow
            Action: "ec2:AttachVolume"
            Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*"
            Condition: {StringEquals: {"aws:ResourceTag/headrace": !Ref AWS::StackName}}
          - Effect: Allow
            Action: "route53:ChangeResourceRecordSets"
            Resource: !Sub "arn:${AWS::Partition}:route53:::hostedzone/${Names}"
          - Effect: Allow
            Action: ["ssm:PutParameter", "ssm:GetParameter"]
            Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/headrace/${AWS::StackName}/*"
          - Effect: Allow
            Action: "cloudwatch:PutMetricData"
            Resource: "*"
            Condition: {StringEquals: {"cloudwatch:namespace": Headrace}}
          - Effect: Allow
            Action: "cloudformation:SignalResource"
            Resource:
              - !Ref AWS::StackId
              - !Sub "arn:${AWS::Partition}:cloudformation:${AWS::Region}:${AWS::AccountId}:stack/${AWS::StackName}-*/*"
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
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1, InstanceMetadataTags: enabled}
        UserData:
          Fn::Base64: !Sub |
            #!/bin/bash
            set -eEuo pipefail
            export AWS_DEFAULT_REGION=${AWS::Region}
            imds=$(printenv AWS_EC2_METADATA_SERVICE_ENDPOINT || echo http://169.254.169.254)
            token=$(curl -fsS -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$imds/latest/api/token")
            metadata() { curl -fsS -H "X-aws-ec2-metadata-token: $token" "$imds/latest/meta-data/$1"; }
            me=$(metadata instance-id)
            number=$(metadata tags/instance/headrace-number)
            stack='${AWS::StackId}' resource=Machine$number
            case $number in
              1) disk=${Disk1} ;;
              2) disk=${Disk2} ;;
              3) disk=${Disk3} ;;
              *) disk=tagged stack=$(metadata tags/instance/headrace-stack) resource=Machine ;; # from machine.yaml
            esac
            # Stack creation does not wait for the first two machines, because a single machine can never become ready.
            signal() { aws cloudformation signal-resource --stack-name "$stack" --logical-resource-id "$resource" --unique-id "$me" --status "$1" || true; }
            trap 'echo "Command failed: $BASH_COMMAND" >&2; signal FAILURE' ERR
            aws s3 cp --no-progress '${Release}' /tmp/headrace.tar.gz
            echo '${ReleaseSha256}  /tmp/headrace.tar.gz' | sha256sum --check --quiet
            mkdir -p /opt/headrace
            tar -xzf /tmp/headrace.tar.gz -C /opt/headrace --strip-components=1 --no-same-owner
            /opt/headrace/aws/boot cluster "$disk" '${Names}' '${AWS::StackName}' '${Storage}' "$number"
            signal SUCCESS
  Machine1:
    # a single-instance group replaces a lost instance; updates wait until the previous machine is ready
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Rights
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
      VPCZoneIdentifier: [!Select [0, !Ref Subnets]]
      LaunchTemplate: {LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber}
      Tags:
        - {Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-number, Value: "1", PropagateAtLaunch: true}
  Machine2:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Machine1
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
      VPCZoneIdentifier: [!Select [1, !Ref Subnets]]
      LaunchTemplate: {LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber}
      Tags:
        - {Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-number, Value: "2", PropagateAtLaunch: true}
  Machine3:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Machine2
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
      VPCZoneIdentifier: [!Select [2, !Ref Subnets]]
      LaunchTemplate: {LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber}
      Tags:
        - {Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-number, Value: "3", PropagateAtLaunch: true}
  Alarms: {Type: "AWS::SNS::Topic"}
  NotReady1:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Machine 1 is not ready, or its instance is down. See journalctl -u 'headrace@*' for details.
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
  NotReady2:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Machine 2 is not ready, or its instance is down. See journalctl -u 'headrace@*' for details.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Name, Value: !Sub "two.${AWS::StackName}.internal"}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
  NotReady3:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Machine 3 is not ready, or its instance is down. See journalctl -u 'headrace@*' for details.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Name, Value: !Sub "three.${AWS::StackName}.internal"}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
Outputs:
  Controller:
    Value: !Sub "tls://one.${AWS::StackName}.internal:9090"
    Description: "Hosts two and three also work. The Pravega client accepts one address, other clients a list"
  ClientGroup: {Value: !Ref Clients, Description: Add client applications to this security group}
  Alarms:
    Value: !Ref Alarms
    Description: SNS topic notified when a machine is not ready
    Export: {Name: !Sub "${AWS::StackName}-alarms"}
  Bucket:
    Value: !Ref Storage
    Description: "Long-term storage, certificates and accounts. Retained when the stack is deleted"
  Disks:
    Value: !Sub "${Disk1},${Disk2},${Disk3}"
    Description: Data volumes. Snapshots are retained when the stack is deleted
  Administrator:
    Value: !Sub "/headrace/${AWS::StackName}"
    Description: Parameter Store path of the admin password and CA certificate
  # For machine.yaml. The version is not exported, because an export cannot change while it is in use.
  TemplateVersion:
    Value: !GetAtt Template.LatestVersionNumber
    Description: Launch template version for additional machines
  Template: {Value: !Ref Template, Export: {Name: !Sub "${AWS::StackName}-template"}}
  Subnet1: {Value: !Select [0, !Ref Subnets], Export: {Name: !Sub "${AWS::StackName}-subnet-one"}}
  Subnet2: {Value: !Select [1, !Ref Subnets], Export: {Name: !Sub "${AWS::StackName}-subnet-two"}}
  Subnet3: {Value: !Select [2, !Ref Subnets], Export: {Name: !Sub "${AWS::StackName}-subnet-three"}}
  Zone1: {Value: !Select [0, !Ref Zones], Export: {Name: !Sub "${AWS::StackName}-zone-one"}}
  Zone2: {Value: !Select [1, !Ref Zones], Export: {Name: !Sub "${AWS::StackName}-zone-two"}}
  Zone3: {Value: !Select [2, !Ref Zones], Export: {Name: !Sub "${AWS::StackName}-zone-three"}}
