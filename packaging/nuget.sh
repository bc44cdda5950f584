#!/usr/bin/env bash
# nuget.sh INTO [ROOM …]: makes the NuGet packages in the folder INTO: all of them, or those of the rooms that are named.
# The variable PackageVersion replaces their version.
set -euo pipefail

into=$(mkdir -p "$1" && cd "$1" && pwd); shift
cd "$(dirname "${BASH_SOURCE[0]}")/.."
rooms=("$@")
if [ $# -eq 0 ]; then rooms=($(cd packaging/nuget && ls ./*.nuspec | sed 's|^\./||; s|\.nuspec$||')); fi

# One solution filter for all, so that the rooms that they share are restored and built once.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
projects=$(for room in "${rooms[@]}"; do printf '"src/%s/%s.csproj",' "$room" "$room"; done)
printf '{"solution": {"path": "%s", "projects": [%s]}}' "$PWD/Etcd.slnx" "${projects%,}" >"$work/packages.slnf"

export PackageVersion=${PackageVersion:-$(packaging/version.sh nuget)}
export UseSharedCompilation=true
# The times in a package are the commit's, so that it gives the same bytes.
date=$(packaging/version.sh date)
SOURCE_DATE_EPOCH=$(date -d "${date:-1980-01-02}" +%s); export SOURCE_DATE_EPOCH
dotnet pack "$work/packages.slnf" -c Release -p:Packing=true -o "$into" -maxcpucount:1 --nologo -v quiet
