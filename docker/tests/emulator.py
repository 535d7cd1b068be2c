"""Runs the AWS emulator with a workaround for stack deletion in moto 5.1.1. Takes the arguments of moto_server."""
from moto.iam.models import InlinePolicy
from moto.server import main

detach = InlinePolicy.unapply_policy


def detach_from_remaining_roles(policy, backend):
    """CloudFormation deletes a policy before its roles, but moto may delete the roles first."""
    existing = {role.name for role in backend.roles.values()}
    policy.role_names = [name for name in policy.role_names or [] if name in existing]
    detach(policy, backend)


InlinePolicy.unapply_policy = detach_from_remaining_roles
main()
