apiVersion: v2
name: etcd
description: An etcd cluster that founds, repairs and scales itself, with mutual TLS and authentication
type: application
# packaging/package.sh puts the release in these two.
version: 0.0.0
appVersion: VERSION
# For the preStop hook that sleeps without a shell.
kubeVersion: ">=1.30.0-0"
