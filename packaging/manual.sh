#!/usr/bin/env bash
# manual.sh INTO: copies the manual, and the examples that it links to, into a folder. They keep the paths that they have in the
# repository, so links between them work. A link to any other file becomes that file's path.
set -euo pipefail

mkdir -p "$1"
into=$(cd "$1" && pwd)
cd "$(dirname "${BASH_SOURCE[0]}")/.."

find CHANGELOG.md SECURITY.md docs apps/*/README.md benchmarks/RESULTS.md packaging/{etcd.conf,etcd.yaml,ansible,kubernetes} \
  packaging/chart/files/reserved-flags.yaml \
  packaging/monitoring/{alerts.yml,grafana.json} -type f -exec cp --parents --no-preserve=mode -t "$into" {} +

cd "$into"
shopt -s globstar
for page in **/*.md; do
  text=$(<"$page")
  rest=$text
  while [[ $rest =~ \[([^][]*)\]\(([^\)#:]+)(#[^\)]*)?\) ]]; do
    link=${BASH_REMATCH[0]} label=${BASH_REMATCH[1]} target=./$page
    target=${target%/*}/${BASH_REMATCH[2]}
    rest=${rest#*"$link"}
    if [ -e "$target" ]; then continue; fi
    text=${text/"$link"/"$label (\`$(realpath --canonicalize-missing --relative-to=. "$target")\` in the sources)"}
  done
  printf '%s\n' "$text" >"$page"
done
