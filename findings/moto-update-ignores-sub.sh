#!/usr/bin/env bash
# moto (AWS emulator): a stack update ignores parameters referenced through Fn::Sub.
#
# Expected: as in CloudFormation, every resource that uses the parameter is updated.
# Actual: only resources that use Ref are updated, yet the stack reports UPDATE_COMPLETE:
#     UPDATE_COMPLETE
#     ByRef: new
#     BySub: old
# Impact: user data uses Fn::Sub, so an upgrade test boots the old release and passes.
#
# Requires micromamba instead of Java and Maven.
set -euo pipefail

version=5.1.22
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --yes --quiet --prefix "$work/python" --override-channels --channel conda-forge "moto=$version" >/dev/null

seen=$(
  AWS_DEFAULT_REGION=us-east-1 "$work/python/bin/python" - <<'END'
import json
import boto3
from moto import mock_aws

values = {"ByRef": {"Ref": "Key"}, "BySub": {"Fn::Sub": "${Key}"}}
template = json.dumps({
    "Parameters": {"Key": {"Type": "String"}},
    "Resources": {
        name: {"Type": "AWS::EC2::LaunchTemplate", "Properties": {"LaunchTemplateName": name, "LaunchTemplateData": {"KeyName": value}}}
        for name, value in values.items()}})


def stack_arguments(key):
    return {"StackName": "one", "TemplateBody": template, "Parameters": [{"ParameterKey": "Key", "ParameterValue": key}]}


with mock_aws():
    stacks = boto3.client("cloudformation")
    stacks.create_stack(**stack_arguments("old"))
    stacks.update_stack(**stack_arguments("new"))
    print(stacks.describe_stacks(StackName="one")["Stacks"][0]["StackStatus"])
    for name in values:
        versions = boto3.client("ec2").describe_launch_template_versions(LaunchTemplateName=name, Versions=["$Latest"])
        print(f"{name}: {versions['LaunchTemplateVersions'][0]['LaunchTemplateData']['KeyName']}")
END
)
echo "moto $version"
echo "$seen"
[ "$seen" = $'UPDATE_COMPLETE\nByRef: new\nBySub: old' ] || {
  echo "NOT reproduced: the behavior has changed."
  exit 1
}
