# Headrace on AWS: a cluster of three machines in three zones, or a single server. See docs/operations/aws.md.
#
# A machine is a volume, a network interface and a DNS name, which all outlive its instance. An instance only installs the
# release and starts "headrace aws agent", which does the rest. Before any machine is created or replaced, a short-lived
# maintenance instance checks the parameters with "headrace aws prepare".
#
# This template is tested with an emulator (docker/tests/emulator). It has never been deployed to a real AWS account.
AWSTemplateFormatVersion: "2010-09-09"
Description: Headrace, a streaming store

Parameters:
  Topology: {Type: String, Default: cluster, AllowedValues: [cluster, single], Description: Cannot be changed}
  Vpc: {Type: "AWS::EC2::VPC::Id"}
  Subnets:
    Type: "List<AWS::EC2::Subnet::Id>"
    Description: One subnet for each machine, in different zones, with access to the AWS APIs. Cannot be changed
  Zones:
    Type: "List<AWS::EC2::AvailabilityZone::Name>"
    Description: The availability zones of the subnets, in the same order
  RouteTables:
    Type: String
    Default: ""
    AllowedPattern: "none|(rtb-[0-9a-f]+(,rtb-[0-9a-f]+)*)?"
    Description: Route tables that get an S3 gateway endpoint. Empty if the VPC has one; none to do without
  ExtraSecurityGroup:
    Type: String
    Default: ""
    AllowedPattern: "(sg-[0-9a-f]+)?"
    Description: An additional security group for the instances, for example to reach HDFS

  Release:
    Type: String
    AllowedPattern: "s3://[a-z0-9.-]+/[\\w./-]+\\.tar\\.gz"
    Description: S3 URL of the portable release archive. The stack keeps its own copy
  ReleaseSha256: {Type: String, AllowedPattern: "[0-9a-f]{64}", Description: From SHA256SUMS}
  Image: {Type: "AWS::EC2::Image::Id", Description: Amazon Linux 2023 for the architecture of the instance type}
  InstanceType: {Type: String, Default: m7i.large, AllowedPattern: "[a-z0-9.-]+"}
  DiskGiB: {Type: Number, Default: 100, MinValue: 20, MaxValue: 16384}
  DiskIops: {Type: Number, Default: 3000, MinValue: 3000, MaxValue: 16000}
  DiskThroughput: {Type: Number, Default: 125, MinValue: 125, MaxValue: 1000, Description: In MiB/s}

  Settings:
    Type: String
    Default: ""
    MaxLength: 2048
    Description: Headrace settings as NAME=VALUE, separated by semicolons or line breaks
  ConfigurationPrefix:
    Type: String
    Default: ""
    AllowedPattern: "(s3://[a-z0-9.-]+/[\\w./-]+/)?"
    Description: An S3 prefix, ending in a slash, whose objects appear in /etc/headrace/files
  JavaOptions:
    Type: String
    Default: ""
    MaxLength: 512
    AllowedPattern: "[\\w =:+.,/*|-]*"
    Description: JVM options for the nodes. By default, their memory limits follow the instance type
  LongTermStorage:
    Type: String
    Default: s3
    AllowedPattern: "s3|disk|hdfs://[!-~]+"
    Description: s3, an hdfs URI, or disk for a single server with daily snapshots. The location cannot be changed
  ForceUpdate:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Replaces instances even if that causes an outage. Only for an update that repairs a broken cluster

  PublicName:
    Type: String
    Default: ""
    AllowedPattern: "[a-z0-9.-]*"
    Description: Host name of a public load balancer for the data API. Empty for no load balancer
  PublicZone: {Type: String, Default: "", Description: ID of the public Route 53 hosted zone of PublicName}
  PublicSubnets: {Type: String, Default: "", Description: Comma-separated public subnets in at least two zones}
  PublicCidr: {Type: String, Default: 0.0.0.0/0, Description: The addresses that may connect to the load balancer}

  Bucket:
    Type: String
    Default: ""
    AllowedPattern: "[a-z0-9.-]*"
    Description: An existing bucket, such as that of a deleted stack. Empty for a new one. Cannot be changed
  Snapshots:
    Type: String
    Default: ""
    AllowedPattern: "(snap-[0-9a-f]+(,snap-[0-9a-f]+,snap-[0-9a-f]+)?)?"
    Description: The snapshots to restore the volumes from, in the order of the machines. Cannot be changed
  SecretsFrom:
    Type: String
    Default: ""
    AllowedPattern: "(headrace/[\\w-]+)?"
    Description: The Secrets output of an earlier stack, whose accounts, CA and files a new stack copies
  AcceptDataLoss:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Lets a new stack rebuild from long-term storage alone. Otherwise it logs a preview and fails

Rules:
  LoadBalancerIsComplete:
    RuleCondition: !Not [!Equals [!Ref PublicName, ""]]
    Assertions:
      - Assert: !And [!Not [!Equals [!Ref PublicZone, ""]], !Not [!Equals [!Ref PublicSubnets, ""]]]
        AssertDescription: PublicName requires PublicZone and PublicSubnets
  ClusterSharesItsStorage:
    RuleCondition: !Equals [!Ref LongTermStorage, disk]
    Assertions:
      - Assert: !Equals [!Ref Topology, single]
        AssertDescription: LongTermStorage=disk requires Topology=single

Conditions:
  IsCluster: !Equals [!Ref Topology, cluster]
  IsOnDisk: !Equals [!Ref LongTermStorage, disk]
  IsPublic: !Not [!Equals [!Ref PublicName, ""]]
  CreatesBucket: !Equals [!Ref Bucket, ""]
  CreatesEndpoint: !Not [!Or [!Equals [!Ref RouteTables, ""], !Equals [!Ref RouteTables, none]]]
  CopiesSecrets: !Not [!Equals [!Ref SecretsFrom, ""]]
  HasExtraGroup: !Not [!Equals [!Ref ExtraSecurityGroup, ""]]
  HasFiles: !Not [!Equals [!Ref ConfigurationPrefix, ""]]
  HasSnapshots: !Not [!Equals [!Ref Snapshots, ""]]

Resources:
  # ---- CloudFormation has no variables, so SSM parameters hold the values that are used several times.

  Prefix:
    # Part of the stack's ID keeps names apart from those that a deleted stack with the same name has retained.
    Type: AWS::SSM::Parameter
    Properties:
      Type: String
      Value: !Sub
        - "headrace/${AWS::StackName}-${Id}"
        - Id: !Select [0, !Split ["-", !Select [2, !Split ["/", !Ref AWS::StackId]]]]
  BucketName:
    Type: AWS::SSM::Parameter
    Properties: {Type: String, Value: !If [CreatesBucket, !Ref Storage, !Ref Bucket]}

  # ---- Retained data

  Storage:
    # checkov:skip=CKV_AWS_18:Access logs need a second bucket, and would outnumber the chunks. Use CloudTrail data events.
    Type: AWS::S3::Bucket
    Condition: CreatesBucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        {BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true}
      VersioningConfiguration: {Status: Enabled}
      LifecycleConfiguration:
        Rules:
          - Status: Enabled
            AbortIncompleteMultipartUpload: {DaysAfterInitiation: 7}
            NoncurrentVersionExpiration: {NoncurrentDays: 3}
            ExpiredObjectDeleteMarker: true
  StoragePolicy:
    Type: AWS::S3::BucketPolicy
    Condition: CreatesBucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      Bucket: !Ref Storage
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Deny
            Principal: "*"
            Action: "s3:*"
            Resource: [!GetAtt Storage.Arn, !Sub "${Storage.Arn}/*"]
            Condition: {Bool: {"aws:SecureTransport": false}}
  Logs:
    # checkov:skip=CKV_AWS_158:CloudWatch encrypts logs with its own key, and they contain no secrets.
    Type: AWS::Logs::LogGroup
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties: {LogGroupName: !Sub "/${Prefix.Value}", RetentionInDays: 30}
  AuthoritySecret:
    # checkov:skip=CKV_AWS_149:The AWS managed key suffices within one account.
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Sub "${Prefix.Value}/authority"
      Description: The CA key
  AdministratorSecret:
    # checkov:skip=CKV_AWS_149:The AWS managed key suffices within one account.
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Sub "${Prefix.Value}/administrator"
      Description: The password of admin, and the CA certificate
  AccountsSecret:
    # checkov:skip=CKV_AWS_149:The AWS managed key suffices within one account.
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Sub "${Prefix.Value}/accounts"
      Description: The accounts file
  FilesSecret:
    # checkov:skip=CKV_AWS_149:The AWS managed key suffices within one account.
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      Name: !Sub "${Prefix.Value}/files"
      Description: A copy of each ConfigurationPrefix

  # ---- Keys that a new stack generates again

  MachineSecret:
    # checkov:skip=CKV_AWS_149:The AWS managed key suffices within one account.
    Type: AWS::SecretsManager::Secret
    DeletionPolicy: Delete
    UpdateReplacePolicy: Delete
    Properties:
      Name: !Sub "${Prefix.Value}/machine"
      Description: The certificate and the token signing keys

  # ---- Network

  Names:
    Type: AWS::Route53::HostedZone
    DependsOn: Maintenance
    Properties: {Name: !Sub "${AWS::StackName}.internal", VPCs: [{VPCId: !Ref Vpc, VPCRegion: !Ref AWS::Region}]}
  Clients:
    Type: AWS::EC2::SecurityGroup
    Properties: {GroupDescription: Members can connect to Headrace, VpcId: !Ref Vpc}
  Server:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Headrace machines
      VpcId: !Ref Vpc
      SecurityGroupIngress:
        - {Description: Controller, IpProtocol: tcp, FromPort: 9090, ToPort: 9090, SourceSecurityGroupId: !Ref Clients}
        - {Description: Store, IpProtocol: tcp, FromPort: 12345, ToPort: 12345, SourceSecurityGroupId: !Ref Clients}
        - {Description: HTTP, IpProtocol: tcp, FromPort: 10081, ToPort: 10081, SourceSecurityGroupId: !Ref Clients}
  Members:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      Description: Other machines
      GroupId: !Ref Server
      IpProtocol: tcp
      FromPort: 1024
      ToPort: 65535
      SourceSecurityGroupId: !Ref Server
  StorageEndpoint:
    Type: AWS::EC2::VPCEndpoint
    Condition: CreatesEndpoint
    Properties:
      VpcId: !Ref Vpc
      ServiceName: !Sub "com.amazonaws.${AWS::Region}.s3"
      RouteTableIds: !Split [",", !Ref RouteTables]

  # ---- Installation

  Requested:
    Type: AWS::SSM::Parameter
    Properties:
      Type: String
      Tier: Intelligent-Tiering
      Value: !Sub
        - |-
          Stack=${AWS::StackName}
          Region=${AWS::Region}
          Prefix=${Prefix.Value}
          Topology=${Topology}
          Subnets=${SubnetList}
          Zones=${ZoneList}
          RouteTables=${RouteTables}
          ExtraSecurityGroup=${ExtraSecurityGroup}
          Release=${Release}
          ReleaseSha256=${ReleaseSha256}
          Image=${Image}
          InstanceType=${InstanceType}
          Settings=${EncodedSettings}
          ConfigurationPrefix=${ConfigurationPrefix}
          JavaOptions=${JavaOptions}
          LongTermStorage=${LongTermStorage}
          Bucket=${BucketName.Value}
          Snapshots=${Snapshots}
          SecretsFrom=${SecretsFrom}
          AcceptDataLoss=${AcceptDataLoss}
          PublicSubnets=${PublicSubnetList}
        - SubnetList: !Join [",", !Ref Subnets]
          ZoneList: !Join [",", !Ref Zones]
          PublicSubnetList: !If [IsPublic, !Ref PublicSubnets, ""]
          EncodedSettings: {"Fn::Base64": !Sub "${Settings};"}
  Accepted:
    # Changes only after the maintenance instance has compared Requested with it.
    Type: AWS::SSM::Parameter
    DependsOn: Maintenance
    Properties:
      Name: !Sub "/${Prefix.Value}/accepted"
      Type: String
      Tier: Intelligent-Tiering
      Value: !GetAtt Requested.Value
  Forced:
    # Instances read the stack's parameter. CloudFormation would skip an update of it that changes no resource.
    Type: AWS::SSM::Parameter
    Properties: {Type: String, Value: !Ref ForceUpdate}
  Installer:
    # The start of all user data. It has to be shell, because it runs before Java and Headrace are installed.
    Type: AWS::SSM::Parameter
    Properties:
      Type: String
      Value: !Sub |-
        #!/bin/bash
        export AWS_DEFAULT_REGION=${AWS::Region}
        instance=$(cat /var/lib/cloud/data/instance-id)
        mkdir -p /etc/headrace /opt/headrace
        cat >/opt/headrace/install <<'END'
        set -eu
        cd /opt/headrace
        [ ! -e installed ] || exit 0
        aws s3 cp --quiet s3://${BucketName.Value}/releases/${ReleaseSha256}.tar.gz release.tar.gz ||
          aws s3 cp --only-show-errors ${Release} release.tar.gz ||
          { echo "cannot download ${Release}: upload the archive, or correct Release" && exit 1; }
        echo "${ReleaseSha256}  release.tar.gz" | sha256sum --check --status ||
          { echo "${Release} does not have the checksum ${ReleaseSha256}: correct ReleaseSha256" && exit 1; }
        for attempt in 1 2 3 4 5; do dnf install -q -y java-25-amazon-corretto-headless && break || sleep 10; done
        command -v java >/dev/null
        rm -rf lib java && tar -xzf release.tar.gz --strip-components=1 --no-same-owner
        sync -f . && touch installed
        END
        # run_task STACK RESOURCE COMMAND...   installs Headrace, runs a command, logs its output, and signals the result
        run_task() {
          local stack=$1 resource=$2 status=SUCCESS stream="--log-group-name ${Logs} --log-stream-name $2/$instance"
          shift 2
          { bash /opt/headrace/install && "$@"; } >/root/task.log 2>&1 || status=FAILURE
          echo "$resource: $status" >>/root/task.log
          cat /root/task.log
          message=$(tail -c 200000 /root/task.log | python3 -c 'import json, sys; print(json.dumps(sys.stdin.read()))')
          echo "[{\"timestamp\": $(date +%s000), \"message\": $message}]" >/root/task.json
          aws logs create-log-stream $stream && aws logs put-log-events $stream --log-events file:///root/task.json
          aws cloudformation signal-resource --stack-name $stack --logical-resource-id $resource --unique-id $instance --status $status
        }

  # ---- Maintenance: checks each creation and update, and renews the certificate every month. Only its role can read the CA key.

  MaintenanceRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]
      Policies:
        - PolicyName: maintenance
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["s3:GetObject", "s3:ListBucket"]
                Resource:
                  - !Sub "arn:${AWS::Partition}:s3:::${BucketName.Value}"
                  - !Sub "arn:${AWS::Partition}:s3:::${BucketName.Value}/*"
                  - !Sub ["arn:${AWS::Partition}:s3:::${Path}", {Path: !Select [1, !Split ["s3://", !Ref Release]]}]
              - Effect: Allow
                Action: "s3:PutObject"
                Resource: !Sub "arn:${AWS::Partition}:s3:::${BucketName.Value}/releases/*"
              - !If
                - HasFiles
                - Effect: Allow
                  Action: ["s3:GetObject", "s3:ListBucket"]
                  Resource:
                    - !Sub
                      - "arn:${AWS::Partition}:s3:::${Name}"
                      - Name: !Select [2, !Split ["/", !Sub "${ConfigurationPrefix}//"]]
                    - !Sub
                      - "arn:${AWS::Partition}:s3:::${Path}*"
                      - Path: !Join ["", !Split ["s3://", !Ref ConfigurationPrefix]]
                - !Ref AWS::NoValue
              - Effect: Allow
                Action: ["secretsmanager:GetSecretValue", "secretsmanager:PutSecretValue"]
                Resource:
                  - !Ref AuthoritySecret
                  - !Ref AdministratorSecret
                  - !Ref AccountsSecret
                  - !Ref MachineSecret
                  - !Ref FilesSecret
              - !If
                - CopiesSecrets
                - Effect: Allow
                  Action: "secretsmanager:GetSecretValue"
                  Resource: !Sub "arn:${AWS::Partition}:secretsmanager:${AWS::Region}:${AWS::AccountId}:secret:${SecretsFrom}/*"
                - !Ref AWS::NoValue
              - Effect: Allow
                Action: "ssm:GetParameter"
                Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${Prefix.Value}/*"
              - {Effect: Allow, Action: ["ec2:DescribeSubnets", "ec2:DescribeVpcEndpoints"], Resource: "*"}
              - {Effect: Allow, Action: ["logs:CreateLogStream", "logs:PutLogEvents"], Resource: !GetAtt Logs.Arn}
              - Effect: Allow
                Action: ["cloudformation:DescribeStacks", "cloudformation:SignalResource"]
                Resource: !Ref AWS::StackId
              - Effect: Allow
                Action: "autoscaling:TerminateInstanceInAutoScalingGroup"
                Resource: !Sub "arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*"
                Condition: {StringEquals: {"aws:ResourceTag/headrace-maintenance": !Ref AWS::StackName}}
  MaintenanceProfile: {Type: "AWS::IAM::InstanceProfile", Properties: {Roles: [!Ref MaintenanceRole]}}
  MaintenanceTemplate:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !Ref InstanceType
        BlockDeviceMappings: [{DeviceName: /dev/xvda, Ebs: {Encrypted: true, VolumeType: gp3, VolumeSize: 50}}]
        IamInstanceProfile: {Arn: !GetAtt MaintenanceProfile.Arn}
        SecurityGroupIds: [!Ref Server, !If [HasExtraGroup, !Ref ExtraSecurityGroup, !Ref AWS::NoValue]]
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
        UserData:
          Fn::Base64: !Sub |
            ${Installer.Value}
            cat >/etc/headrace/stack <<'END'
            ${Requested.Value}
            END
            run_task ${AWS::StackName} Maintenance timeout 50m /opt/headrace/headrace aws prepare
            until aws autoscaling terminate-instance-in-auto-scaling-group --instance-id $instance --should-decrement-desired-capacity; do
              sleep 10
            done
  Maintenance:
    # Every change of the launch template creates a new group, and the stack waits for its instance.
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Members
    CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT1H}}
    UpdatePolicy: {AutoScalingReplacingUpdate: {WillReplace: true}}
    Properties:
      MinSize: "0"
      MaxSize: "1"
      DesiredCapacity: "1"
      VPCZoneIdentifier: !Ref Subnets
      LaunchTemplate:
        {LaunchTemplateId: !Ref MaintenanceTemplate, Version: !GetAtt MaintenanceTemplate.LatestVersionNumber}
      Tags:
        - {Key: headrace-maintenance, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        # A conditional DependsOn, so that the endpoint exists for as long as any instance.
        - {Key: headrace-endpoint, Value: !If [CreatesEndpoint, !Ref StorageEndpoint, none], PropagateAtLaunch: false}
  Renewal:
    Type: AWS::AutoScaling::ScheduledAction
    Properties: {AutoScalingGroupName: !Ref Maintenance, DesiredCapacity: 1, Recurrence: "0 10 2 * *"}

  # ---- What all machines share

  MachineRole:
    Type: AWS::IAM::Role
    DependsOn: Maintenance
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: ec2.amazonaws.com}, Action: "sts:AssumeRole"}]
      Policies:
        - PolicyName: machine
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
                Resource: !Sub "arn:${AWS::Partition}:s3:::${BucketName.Value}/data/*"
              - Effect: Allow
                Action: "s3:GetObject"
                Resource: !Sub "arn:${AWS::Partition}:s3:::${BucketName.Value}/releases/*"
              - Effect: Allow
                Action: ["s3:ListBucket", "s3:ListBucketMultipartUploads"]
                Resource: !Sub "arn:${AWS::Partition}:s3:::${BucketName.Value}"
              - Effect: Allow
                Action: "secretsmanager:GetSecretValue"
                Resource: [!Ref MachineSecret, !Ref AccountsSecret, !Ref FilesSecret]
              - Effect: Allow
                Action: "ssm:GetParameter"
                Resource: !Sub "arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/${Prefix.Value}/*"
              - Effect: Allow
                Action:
                  [
                    "ec2:DescribeInstances",
                    "ec2:DescribeNetworkInterfaces",
                    "ec2:DescribeSubnets",
                    "ec2:DescribeVolumes"
                  ]
                Resource: "*"
              - Effect: Allow
                Action: ["ec2:AttachNetworkInterface", "ec2:AttachVolume"]
                Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:*/*"
                Condition: {StringEquals: {"aws:ResourceTag/headrace": !Ref AWS::StackName}}
              - Effect: Allow
                Action: ["autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat"]
                Resource: !Sub "arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*"
                Condition: {StringEquals: {"aws:ResourceTag/headrace": !Ref AWS::StackName}}
              - Effect: Allow
                Action: ["cloudformation:DescribeStacks", "cloudformation:SignalResource"]
                Resource:
                  - !Ref AWS::StackId
                  # The stacks of added machines.
                  - !Sub "arn:${AWS::Partition}:cloudformation:${AWS::Region}:${AWS::AccountId}:stack/${AWS::StackName}-*/*"
              - {Effect: Allow, Action: ["logs:CreateLogStream", "logs:PutLogEvents"], Resource: !GetAtt Logs.Arn}
              - Effect: Allow
                Action: "cloudwatch:PutMetricData"
                Resource: "*"
                Condition: {StringEquals: {"cloudwatch:namespace": Headrace}}
              # Session Manager. The AWS managed policy would also expose all SSM parameters of the account.
              - Effect: Allow
                Action: "ssm:UpdateInstanceInformation"
                Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*"
              - Effect: Allow
                Action:
                  - "ssmmessages:CreateControlChannel"
                  - "ssmmessages:CreateDataChannel"
                  - "ssmmessages:OpenControlChannel"
                  - "ssmmessages:OpenDataChannel"
                Resource: "*"
  MachineProfile: {Type: "AWS::IAM::InstanceProfile", Properties: {Roles: [!Ref MachineRole]}}
  MachineTemplate:
    Type: AWS::EC2::LaunchTemplate
    # The VPC resolver caches a missing name for minutes, so all names must exist before the first instance starts.
    DependsOn: DnsRecords
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !Ref InstanceType
        BlockDeviceMappings: [{DeviceName: /dev/xvda, Ebs: {Encrypted: true, VolumeType: gp3, VolumeSize: 10}}]
        IamInstanceProfile: {Arn: !GetAtt MachineProfile.Arn}
        SecurityGroupIds: [!Ref Server, !If [HasExtraGroup, !Ref ExtraSecurityGroup, !Ref AWS::NoValue]]
        MetadataOptions: {HttpTokens: required, HttpPutResponseHopLimit: 1}
        UserData:
          Fn::Base64: !Sub |
            ${Installer.Value}
            cat >/etc/headrace/stack <<'END'
            ${Accepted.Value}
            END
            cat >/etc/systemd/system/headrace-agent.service <<'END'
            [Unit]
            Wants=network-online.target
            After=network-online.target
            StartLimitIntervalSec=0
            [Service]
            Environment=AWS_DEFAULT_REGION=${AWS::Region}
            ExecStartPre=/bin/bash /opt/headrace/install
            ExecStart=/opt/headrace/headrace aws agent
            StandardOutput=journal+console
            TimeoutStartSec=10min
            Restart=always
            RestartSec=10
            [Install]
            WantedBy=multi-user.target
            END
            systemctl enable --now --no-block headrace-agent
  DnsRecords:
    Type: AWS::Route53::RecordSetGroup
    Properties:
      HostedZoneId: !Ref Names
      RecordSets:
        - Name: !Sub "bootstrap.${AWS::StackName}.internal"
          Type: A
          TTL: "5" # some clients try only the first address, and each response has a new order
          ResourceRecords:
            - !GetAtt Address1.PrimaryPrivateIpAddress
            - !If [IsCluster, !GetAtt Address2.PrimaryPrivateIpAddress, !Ref AWS::NoValue]
            - !If [IsCluster, !GetAtt Address3.PrimaryPrivateIpAddress, !Ref AWS::NoValue]
        - Name: !Sub "one.${AWS::StackName}.internal"
          Type: A
          TTL: "60"
          ResourceRecords: [!GetAtt Address1.PrimaryPrivateIpAddress]
        - !If
          - IsCluster
          - Name: !Sub "two.${AWS::StackName}.internal"
            Type: A
            TTL: "60"
            ResourceRecords: [!GetAtt Address2.PrimaryPrivateIpAddress]
          - !Ref AWS::NoValue
        - !If
          - IsCluster
          - Name: !Sub "three.${AWS::StackName}.internal"
            Type: A
            TTL: "60"
            ResourceRecords: [!GetAtt Address3.PrimaryPrivateIpAddress]
          - !Ref AWS::NoValue

  # ---- Machine one. Its group replaces a lost instance. An update replaces the instances in sequence.

  Disk1:
    Type: AWS::EC2::Volume
    DependsOn: Maintenance
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      AvailabilityZone: !Select [0, !Ref Zones]
      Encrypted: true
      VolumeType: gp3
      Size: !Ref DiskGiB
      Iops: !Ref DiskIops
      Throughput: !Ref DiskThroughput
      SnapshotId: !If [HasSnapshots, !Select [0, !Split [",", !Sub "${Snapshots},,"]], !Ref AWS::NoValue]
      Tags: [{Key: headrace, Value: !Ref AWS::StackName}]
  Address1:
    Type: AWS::EC2::NetworkInterface
    DependsOn: Maintenance
    Properties:
      SubnetId: !Select [0, !Ref Subnets]
      GroupSet: [!Ref Server]
      Tags: [{Key: headrace, Value: !Ref AWS::StackName}]
  Machine1:
    Type: AWS::AutoScaling::AutoScalingGroup
    # The first machine of a cluster cannot become ready alone.
    CreationPolicy: {ResourceSignal: {Count: !If [IsCluster, 0, 1], Timeout: PT1H}}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        WaitOnResourceSignals: true
        PauseTime: PT30M
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]
    Properties:
      MinSize: "0"
      MaxSize: "1"
      DesiredCapacity: "1"
      VPCZoneIdentifier: [!Select [0, !Ref Subnets]]
      LaunchTemplate: {LaunchTemplateId: !Ref MachineTemplate, Version: !GetAtt MachineTemplate.LatestVersionNumber}
      TargetGroupARNs: !If [IsPublic, [!Ref Gateways], !Ref AWS::NoValue]
      LifecycleHookSpecificationList:
        - {LifecycleHookName: stop, LifecycleTransition: "autoscaling:EC2_INSTANCE_TERMINATING", HeartbeatTimeout: 180}
      Tags:
        - {Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-machine, Value: one, PropagateAtLaunch: true}
        - {Key: headrace-volume, Value: !Ref Disk1, PropagateAtLaunch: true}
        - {Key: headrace-interface, Value: !Ref Address1, PropagateAtLaunch: true}
  NotReady1:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Machine one is not ready, or its instance is down. See its log stream.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}, {Name: Machine, Value: one}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]

  # ---- Machine two

  Disk2:
    Type: AWS::EC2::Volume
    Condition: IsCluster
    DependsOn: Maintenance
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      AvailabilityZone: !Select [1, !Ref Zones]
      Encrypted: true
      VolumeType: gp3
      Size: !Ref DiskGiB
      Iops: !Ref DiskIops
      Throughput: !Ref DiskThroughput
      SnapshotId: !If [HasSnapshots, !Select [1, !Split [",", !Sub "${Snapshots},,"]], !Ref AWS::NoValue]
      Tags: [{Key: headrace, Value: !Ref AWS::StackName}]
  Address2:
    Type: AWS::EC2::NetworkInterface
    Condition: IsCluster
    DependsOn: Maintenance
    Properties:
      SubnetId: !Select [1, !Ref Subnets]
      GroupSet: [!Ref Server]
      Tags: [{Key: headrace, Value: !Ref AWS::StackName}]
  Machine2:
    Type: AWS::AutoScaling::AutoScalingGroup
    Condition: IsCluster
    DependsOn: Machine1
    UpdatePolicy:
      AutoScalingRollingUpdate:
        WaitOnResourceSignals: true
        PauseTime: PT30M
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]
    Properties:
      MinSize: "0"
      MaxSize: "1"
      DesiredCapacity: "1"
      VPCZoneIdentifier: [!Select [1, !Ref Subnets]]
      LaunchTemplate: {LaunchTemplateId: !Ref MachineTemplate, Version: !GetAtt MachineTemplate.LatestVersionNumber}
      TargetGroupARNs: !If [IsPublic, [!Ref Gateways], !Ref AWS::NoValue]
      LifecycleHookSpecificationList:
        - {LifecycleHookName: stop, LifecycleTransition: "autoscaling:EC2_INSTANCE_TERMINATING", HeartbeatTimeout: 180}
      Tags:
        - {Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-machine, Value: two, PropagateAtLaunch: true}
        - {Key: headrace-volume, Value: !Ref Disk2, PropagateAtLaunch: true}
        - {Key: headrace-interface, Value: !Ref Address2, PropagateAtLaunch: true}
  NotReady2:
    Type: AWS::CloudWatch::Alarm
    Condition: IsCluster
    Properties:
      AlarmDescription: Machine two is not ready, or its instance is down. See its log stream.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}, {Name: Machine, Value: two}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]

  # ---- Machine three

  Disk3:
    Type: AWS::EC2::Volume
    Condition: IsCluster
    DependsOn: Maintenance
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      AvailabilityZone: !Select [2, !Ref Zones]
      Encrypted: true
      VolumeType: gp3
      Size: !Ref DiskGiB
      Iops: !Ref DiskIops
      Throughput: !Ref DiskThroughput
      SnapshotId: !If [HasSnapshots, !Select [2, !Split [",", !Sub "${Snapshots},,"]], !Ref AWS::NoValue]
      Tags: [{Key: headrace, Value: !Ref AWS::StackName}]
  Address3:
    Type: AWS::EC2::NetworkInterface
    Condition: IsCluster
    DependsOn: Maintenance
    Properties:
      SubnetId: !Select [2, !Ref Subnets]
      GroupSet: [!Ref Server]
      Tags: [{Key: headrace, Value: !Ref AWS::StackName}]
  Machine3:
    Type: AWS::AutoScaling::AutoScalingGroup
    Condition: IsCluster
    DependsOn: Machine2
    CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT1H}}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        WaitOnResourceSignals: true
        PauseTime: PT30M
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]
    Properties:
      MinSize: "0"
      MaxSize: "1"
      DesiredCapacity: "1"
      VPCZoneIdentifier: [!Select [2, !Ref Subnets]]
      LaunchTemplate: {LaunchTemplateId: !Ref MachineTemplate, Version: !GetAtt MachineTemplate.LatestVersionNumber}
      TargetGroupARNs: !If [IsPublic, [!Ref Gateways], !Ref AWS::NoValue]
      LifecycleHookSpecificationList:
        - {LifecycleHookName: stop, LifecycleTransition: "autoscaling:EC2_INSTANCE_TERMINATING", HeartbeatTimeout: 180}
      Tags:
        - {Key: headrace, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-machine, Value: three, PropagateAtLaunch: true}
        - {Key: headrace-volume, Value: !Ref Disk3, PropagateAtLaunch: true}
        - {Key: headrace-interface, Value: !Ref Address3, PropagateAtLaunch: true}
  NotReady3:
    Type: AWS::CloudWatch::Alarm
    Condition: IsCluster
    Properties:
      AlarmDescription: Machine three is not ready, or its instance is down. See its log stream.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}, {Name: Machine, Value: three}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]

  # ---- Alarms for the whole stack

  Alarms:
    # checkov:skip=CKV_AWS_26:CloudWatch cannot publish to a topic with the AWS managed key, and alarms contain no data.
    Type: AWS::SNS::Topic
  CriticalProblem:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A problem affects clients. The logs name it and its remedy.
      Namespace: Headrace
      MetricName: CriticalProblems
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      Threshold: 0
      ComparisonOperator: GreaterThanThreshold
      AlarmActions: [!Ref Alarms]
  LastingProblem:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A problem has lasted for ten minutes. The logs name it and its remedy.
      Namespace: Headrace
      MetricName: Problems
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 10
      Threshold: 0
      ComparisonOperator: GreaterThanThreshold
      AlarmActions: [!Ref Alarms]
  TieringBacklog:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: Data has been waiting for long-term storage for half an hour.
      Namespace: Headrace
      MetricName: BacklogSeconds
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}]
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 5
      Threshold: 1800
      ComparisonOperator: GreaterThanThreshold
      AlarmActions: [!Ref Alarms]
  DiskSpace:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A data volume is nearly full. Increase DiskGiB.
      Namespace: Headrace
      MetricName: DiskFreePercent
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      Threshold: 20
      ComparisonOperator: LessThanThreshold
      AlarmActions: [!Ref Alarms]
  CertificateExpiry:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A certificate expires soon. See the Maintenance log streams.
      Namespace: Headrace
      MetricName: CertificateDays
      Dimensions: [{Name: Stack, Value: !Ref AWS::StackName}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      Threshold: 30
      ComparisonOperator: LessThanThreshold
      AlarmActions: [!Ref Alarms]

  # ---- The optional load balancer. It forwards only the data API, which the gateways authenticate.

  PublicCertificate:
    Type: AWS::CertificateManager::Certificate
    Condition: IsPublic
    Properties:
      DomainName: !Ref PublicName
      ValidationMethod: DNS
      DomainValidationOptions: [{DomainName: !Ref PublicName, HostedZoneId: !Ref PublicZone}]
  PublicAccess:
    Type: AWS::EC2::SecurityGroup
    Condition: IsPublic
    Properties:
      GroupDescription: Headrace load balancer
      VpcId: !Ref Vpc
      SecurityGroupIngress: [{Description: HTTPS, IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: !Ref PublicCidr}]
  LoadBalancer:
    # checkov:skip=CKV_AWS_91:Access logs would store the tickets that browsers send in query strings.
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Condition: IsPublic
    DependsOn: Maintenance
    # The rule LoadBalancerIsComplete excludes the empty default of PublicSubnets.
    Metadata: {cfn-lint: {config: {ignore_checks: [W1033]}}}
    Properties:
      Scheme: internet-facing
      Subnets: !Split [",", !Ref PublicSubnets]
      SecurityGroups: [!Ref PublicAccess, !Ref Clients]
      LoadBalancerAttributes:
        # Ten seconds less than the gateway's, which could otherwise close a connection just as a request is sent on it.
        - {Key: idle_timeout.timeout_seconds, Value: "80"}
        - {Key: routing.http.drop_invalid_header_fields.enabled, Value: "true"}
  Gateways:
    # Exists even without a load balancer, so that PublicName can change while added machines import the group.
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Vpc
      Protocol: HTTPS
      Port: 10081
      HealthCheckProtocol: HTTPS
      HealthCheckPath: /health/ready
      HealthCheckIntervalSeconds: 10
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      # Subscriptions never end by themselves, so a longer delay would only slow down updates.
      TargetGroupAttributes: [{Key: deregistration_delay.timeout_seconds, Value: "10"}]
  Listener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: IsPublic
    Properties:
      LoadBalancerArn: !Ref LoadBalancer
      Protocol: HTTPS
      Port: 443
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{CertificateArn: !Ref PublicCertificate}]
      DefaultActions: [{Type: fixed-response, FixedResponseConfig: {StatusCode: "404"}}]
  DataApi:
    Type: AWS::ElasticLoadBalancingV2::ListenerRule
    Condition: IsPublic
    Properties:
      ListenerArn: !Ref Listener
      Priority: 1
      Actions: [{Type: forward, TargetGroupArn: !Ref Gateways}]
      Conditions:
        - Field: path-pattern
          PathPatternConfig:
            # A wildcard would also match slashes, and thus administrative paths.
            RegexValues:
              - ^/v1/(socket|tickets|client\.js)$
              - ^/v1/scopes/[\w-][\w.-]*/streams/[\w-][\w.-]*/(events|events/last-sequence|tickets)$
              - ^/v1/scopes/[\w-][\w.-]*/kvtables/[\w-][\w.-]*/(entry|entries)$
  PublicRecord:
    Type: AWS::Route53::RecordSet
    Condition: IsPublic
    Properties:
      HostedZoneId: !Ref PublicZone
      Name: !Ref PublicName
      Type: A
      AliasTarget: {DNSName: !GetAtt LoadBalancer.DNSName, HostedZoneId: !GetAtt LoadBalancer.CanonicalHostedZoneID}

  # ---- Backups of a single server that keeps all data on its volume

  BackupRole:
    Type: AWS::IAM::Role
    Condition: IsOnDisk
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{Effect: Allow, Principal: {Service: dlm.amazonaws.com}, Action: "sts:AssumeRole"}]
      ManagedPolicyArns: [!Sub "arn:${AWS::Partition}:iam::aws:policy/service-role/AWSDataLifecycleManagerServiceRole"]
  Backups:
    Type: AWS::DLM::LifecyclePolicy
    Condition: IsOnDisk
    Properties:
      Description: Daily Headrace volume snapshots retained for a week
      State: ENABLED
      ExecutionRoleArn: !GetAtt BackupRole.Arn
      PolicyDetails:
        ResourceTypes: [VOLUME]
        TargetTags: [{Key: headrace, Value: !Ref AWS::StackName}]
        Schedules:
          - Name: daily
            CreateRule: {Interval: 24, IntervalUnit: HOURS, Times: ["03:00"]}
            RetainRule: {Count: 7}
            CopyTags: true

Outputs:
  Controller: {Value: !Sub "tls://bootstrap.${AWS::StackName}.internal:9090", Description: Address for all clients}
  PublicUrl: {Condition: IsPublic, Value: !Sub "https://${PublicName}", Description: Address for browsers}
  ClientGroup: {Value: !Ref Clients, Description: Add client applications to this security group}
  Bucket: {Value: !GetAtt BucketName.Value, Description: Long-term storage and copies of the releases}
  Secrets: {Value: !GetAtt Prefix.Value, Description: Prefix of the names in Secrets Manager}
  Logs: {Value: !Ref Logs, Description: CloudWatch log group}
  Alarms: {Value: !Ref Alarms, Description: SNS topic of all alarms, Export: {Name: !Sub "${AWS::StackName}-alarms"}}
  # For machine.yaml. The version is not exported, because an export cannot change while it is in use.
  TemplateVersion: {Value: !GetAtt MachineTemplate.LatestVersionNumber}
  Template: {Condition: IsCluster, Value: !Ref MachineTemplate, Export: {Name: !Sub "${AWS::StackName}-template"}}
  Names: {Value: !Ref Names, Export: {Name: !Sub "${AWS::StackName}-names"}}
  Gateways: {Value: !Ref Gateways, Export: {Name: !Sub "${AWS::StackName}-gateways"}}
  ServerGroup: {Value: !Ref Server, Export: {Name: !Sub "${AWS::StackName}-server-group"}}
  Subnets: {Value: !Join [",", !Ref Subnets], Export: {Name: !Sub "${AWS::StackName}-subnets"}}
  Zones: {Value: !Join [",", !Ref Zones], Export: {Name: !Sub "${AWS::StackName}-zones"}}
