# An additional machine with a bookie and a node, for a cluster created from headrace.yaml. When this stack is deleted, the
# machine first moves its partitions and replicas to the others. See docs/operations/aws.md.
AWSTemplateFormatVersion: "2010-09-09"
Description: An additional machine for a Headrace cluster
Parameters:
  Cluster:
    Type: String
    Description: Name of the cluster's stack. The name of this stack must start with it and a hyphen
  Beside:
    Type: String
    AllowedValues: [one, two, three]
    Description: The original machine whose zone and subnet to use. Must not be changed
  TemplateVersion:
    Type: String
    AllowedPattern: "[0-9]+"
    Description: The TemplateVersion output of the cluster's stack
  DiskGiB: {Type: Number, Default: 100, MinValue: 20, MaxValue: 16384}
  DiskIops: {Type: Number, Default: 3000, MinValue: 3000, MaxValue: 16000}
  DiskThroughput: {Type: Number, Default: 125, MinValue: 125, MaxValue: 1000, Description: In MiB/s}
  Snapshot:
    Type: String
    Default: ""
    AllowedPattern: "(snap-[0-9a-f]+)?"
    Description: The final snapshot of a deleted machine with the same name. Must not be changed
Mappings:
  Machines: {one: {Position: 0}, two: {Position: 1}, three: {Position: 2}}
Conditions:
  HasSnapshot: !Not [!Equals [!Ref Snapshot, ""]]
Resources:
  Disk:
    Type: AWS::EC2::Volume
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      AvailabilityZone:
        !Select [
          !FindInMap [Machines, !Ref Beside, Position],
          !Split [",", {"Fn::ImportValue": !Sub "${Cluster}-zones"}]
        ]
      Encrypted: true
      VolumeType: gp3
      Size: !Ref DiskGiB
      Iops: !Ref DiskIops
      Throughput: !Ref DiskThroughput
      SnapshotId: !If [HasSnapshot, !Ref Snapshot, !Ref AWS::NoValue]
      Tags: [{Key: headrace, Value: !Ref Cluster}]
  Address:
    Type: AWS::EC2::NetworkInterface
    DependsOn: Disk # fails first if Beside changes
    Properties:
      SubnetId:
        !Select [
          !FindInMap [Machines, !Ref Beside, Position],
          !Split [",", {"Fn::ImportValue": !Sub "${Cluster}-subnets"}]
        ]
      GroupSet: [{"Fn::ImportValue": !Sub "${Cluster}-server-group"}]
      Tags: [{Key: headrace, Value: !Ref Cluster}]
  DnsRecord:
    Type: AWS::Route53::RecordSet
    Properties:
      HostedZoneId: {"Fn::ImportValue": !Sub "${Cluster}-names"}
      Name: !Sub "${AWS::StackName}.${Cluster}.internal"
      Type: A
      TTL: "60"
      ResourceRecords: [!GetAtt Address.PrimaryPrivateIpAddress]
  Machine:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: DnsRecord
    CreationPolicy: {ResourceSignal: {Count: 1, Timeout: PT30M}}
    UpdatePolicy:
      AutoScalingRollingUpdate:
        WaitOnResourceSignals: true
        PauseTime: PT30M
        SuspendProcesses: [HealthCheck, ReplaceUnhealthy, AZRebalance, AlarmNotification, ScheduledActions]
    Properties:
      MinSize: "0"
      MaxSize: "1"
      DesiredCapacity: "1"
      VPCZoneIdentifier:
        - !Select [
            !FindInMap [Machines, !Ref Beside, Position],
            !Split [",", {"Fn::ImportValue": !Sub "${Cluster}-subnets"}]
          ]
      LaunchTemplate: {LaunchTemplateId: {"Fn::ImportValue": !Sub "${Cluster}-template"}, Version: !Ref TemplateVersion}
      TargetGroupARNs: [{"Fn::ImportValue": !Sub "${Cluster}-gateways"}]
      LifecycleHookSpecificationList:
        - {LifecycleHookName: stop, LifecycleTransition: "autoscaling:EC2_INSTANCE_TERMINATING", HeartbeatTimeout: 180}
      Tags:
        - {Key: headrace, Value: !Ref Cluster, PropagateAtLaunch: true}
        - {Key: headrace-machine, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
        - {Key: headrace-volume, Value: !Ref Disk, PropagateAtLaunch: true}
        - {Key: headrace-interface, Value: !Ref Address, PropagateAtLaunch: true}
  NotReady:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: An added machine is not ready, or its instance is down. See its log stream.
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Stack, Value: !Ref Cluster}, {Name: Machine, Value: !Ref AWS::StackName}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [{"Fn::ImportValue": !Sub "${Cluster}-alarms"}]
Outputs:
  Name: {Value: !Ref DnsRecord, Description: Host name}
