#!/usr/bin/env bash
# publish-desktop.sh RUNTIME INTO: publishes the programs for Windows or macOS (win-x64, osx-arm64, …) in the new folder INTO, of which
# package.sh makes a zip. Linux cannot link machine code for those systems, so the programs share one copy of .NET's runtime.
# The SDK gives programs for macOS the ad-hoc signature that Apple Silicon needs.
set -euo pipefail

fail() { printf '%s\n' "publish-desktop: $*" >&2; exit 1; }

case $#:${1:-} in
  2:win-*) extension=.exe ;;
  2:osx-*) extension= ;;
  *) fail "usage: publish-desktop.sh win-x64|osx-x64|osx-arm64 INTO" ;;
esac
[ ! -e "$2" ] || fail "$2 exists; remove it, or name a new folder"
runtime=$1 into=$(mkdir -p "$2" && cd "$2" && pwd)
cd "$(dirname "${BASH_SOURCE[0]}")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# etcdutl comes after etcdctl, which has incomplete copies of its files.
for program in etcd etcdctl etcdutl cfssl cfssljson; do
  dotnet publish "apps/$program" -p:Packing=true -r "$runtime" --self-contained -o "$work/$program" --nologo -v quiet
  cp -R "$work/$program/." "$into/"
done
cp "$into/cfssl$extension" "$into/cfssl-certinfo$extension"

# Where programs have different versions of a library, all get the newest: .NET accepts a newer one, but not an older one.
(cd "$into" && jq -rn '[inputs | (input_filename | rtrimstr(".deps.json")) as $program | .targets[][].runtime // {} | to_entries[]
    | {$program, name: (.key | split("/")[-1]), version: [.value | .assemblyVersion, .fileVersion | strings | split(".")[] | tonumber]}]
  | group_by(.name)[] | max_by(.version) | "\(.program)/\(.name)"' ./*.deps.json) |
  (cd "$work" && xargs cp -t "$into")
# The notices of the runtime and of ASP.NET.
cache=$(jq -r .project.restore.packagesPath apps/etcd/obj/packages/project.assets.json)
jq -r '.libraries | keys[] | select(startswith("runtimepack.")) | ltrimstr("runtimepack.") | ascii_downcase' "$into/etcd.deps.json" |
  while read -r pack; do cat "$cache/$pack"/THIRD-PARTY-NOTICES.*; done >"$into/THIRD-PARTY-NOTICES.txt"
