# An additional machine with a bookie and a node, for a cluster created from cluster.yaml. Each machine is a separate stack, because an update
# of the cluster's stack may replace its instances. Run "aws/boot leave" on the machine before deleting its stack. See docs/operations/aws.md.
#
# "docker/test aws-growth" checks this template with the AWS validator, creates it in an emulator, and adds and removes the machine during
# writes. Not tested: updates, and AWS itself (see cluster.yaml).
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
  Index:
    Type: Number
    MinValue: 1
    MaxValue: 33
    Description: A number that no other additional machine in that zone has. Must not be changed
  TemplateVersion:
    Type: String
    AllowedPattern: "[0-9]+"
    Description: The TemplateVersion output of the cluster's stack
  DiskGiB: {Type: Number, Default: 100, MinValue: 20, MaxValue: 16384}
Resources:
  Disk:
    Type: AWS::EC2::Volume
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      AvailabilityZone: {"Fn::ImportValue": !Sub "${Cluster}-zone-${Beside}"}
      Encrypted: true
      VolumeType: gp3
      Size: !Ref DiskGiB
      # The cluster's stack does not know this volume, so the instance finds it in the same way as a replacement volume.
      Tags: [{Key: headrace-spare, Value: !Sub "${Beside}-${Index}.${Cluster}.internal"}]
  Machine:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Disk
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
      VPCZoneIdentifier: [{"Fn::ImportValue": !Sub "${Cluster}-subnet-${Beside}"}]
      LaunchTemplate: {LaunchTemplateId: {"Fn::ImportValue": !Sub "${Cluster}-template"}, Version: !Ref TemplateVersion}
      Tags:
        - {Key: headrace, Value: !Ref Cluster, PropagateAtLaunch: true}
        - {Key: headrace-number, Value: !Sub "${Beside}-${Index}", PropagateAtLaunch: true}
        - {Key: headrace-stack, Value: !Ref AWS::StackName, PropagateAtLaunch: true}
  NotReady:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: !Sub "Machine ${Beside}-${Index} is not ready, or its instance is down. See journalctl -u 'headrace@*' for details."
      Namespace: Headrace
      MetricName: Ready
      Dimensions: [{Name: Name, Value: !Sub "${Beside}-${Index}.${Cluster}.internal"}]
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      DatapointsToAlarm: 3
      Threshold: 1
      ComparisonOperator: LessThanThreshold
      TreatMissingData: breaching
      AlarmActions: [{"Fn::ImportValue": !Sub "${Cluster}-alarms"}]
Outputs:
  Name:
    Value: !Sub "${Beside}-${Index}.${Cluster}.internal"
    Description: Host name. The export prevents duplicates
    Export: {Name: !Sub "${Cluster}-machine-${Beside}-${Index}"}
