#!/bin/sh
# render.sh [HELM]: prints cluster.yaml, which is the chart with its default values.
set -eu
manifests=$("${1:-helm}" template etcd "$(dirname "$0")/../chart" --namespace etcd --skip-tests)
echo '# Three members in the namespace etcd, for those without Helm (docs/deploy/kubernetes.md). render.sh makes this file from the chart.'
printf '%s\n' "$manifests" | sed '/^# Source: /d;/^$/d'
