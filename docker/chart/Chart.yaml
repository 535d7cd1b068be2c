apiVersion: v2
name: headrace
description: A streaming store, wire-compatible with Pravega clients
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.21.0-0"
