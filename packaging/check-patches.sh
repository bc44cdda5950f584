#!/usr/bin/env bash
# check-patches.sh: fails if a program would contain a package of which a newer patch restores, or one that NuGet's audit reports.
# Each line of the standard input is a project and the switches of its build. What cannot be checked is said, and is no failure.
# NuGet's sources are those of the current directory.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
status=0 unaudited='' unlisted=()

say() { printf '%s\n' "check-patches: $*" >&2; }

# restore PROJECT SWITCH …: prints the name and version of each package that the program would contain, with the packs of .NET.
restore() {
  if ! dotnet msbuild "$@" -t:Restore -p:Flavor=patches -p:RestoreForce=true -p:NuGetAudit=true -p:TreatWarningsAsErrors=false -nologo \
    -getProperty:ProjectAssetsFile,RestoreProjectsAuditedCount >"$work/result" 2>"$work/log" </dev/null; then
    cat "$work/log" >&2
    say "could not check $1, because it does not restore"
    return
  fi
  local assets; assets=$(jq -r .Properties.ProjectAssetsFile "$work/result")
  if [ "$(jq -r .Properties.RestoreProjectsAuditedCount "$work/result")" = 0 ] || grep -q '"NU190[05]"' "$assets"; then unaudited=1; fi
  jq -r '.logs[]? | select(.code | test("NU190[1-4]")) | .message' "$assets" >>"$work/advisories"
  # Machine code contains the runtime of the NativeAOT pack. The compiler and the ordinary runtime's pack must have the same version.
  jq -r '(.targets[] | to_entries[] | select(.value.type == "package" and (.value.runtime // {} | keys | any(endswith(".dll"))))
      | .key | sub("/"; " ")),
    (.project.frameworks[].downloadDependencies // [] | any(.name | contains(".NativeAOT.")) as $is_native | .[]
      | select(.name | endswith(".Ref") or ($is_native and test("ILCompiler$|NETCore.App.Runtime.linux")) | not)
      | "\(.name) \(.version | ltrimstr("[") | split(",")[0])")' "$assets"
}

# newer_patches NAME VERSION: the newest first. It fails if a source does not respond, or if none lists the package.
newer_patches() {
  dotnet package search "$1" --exact-match --format json </dev/null | jq -er --arg own "$2" 'def parts: split(".") | map(tonumber? // 0);
    select([.problems[]?, .searchResult[].problems[]?] == []) | [.searchResult[].packages[].version] | select(length > 0)
    | map(select((contains("-") | not) and parts[:2] == ($own | parts[:2]) and parts > ($own | parts)))
    | sort_by(parts) | reverse | join(" ")'
}

# A mirror can list a version that it does not deliver.
restores() {
  echo "<Project Sdk='Microsoft.NET.Sdk'><PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
    <ItemGroup><PackageDownload Include='$1' Version='[$2]' /></ItemGroup></Project>" >"$work/probe.csproj"
  dotnet restore "$work/probe.csproj" "-p:RestoreRootConfigDirectory=$PWD" >/dev/null </dev/null
}

touch "$work/advisories"
while read -ra build; do restore "${build[@]}"; done >"$work/packages"
while read -r advisory; do say "$advisory"; status=1; done < <(sort -u "$work/advisories")
while read -r name version; do
  # Without a network, each further attempt would take seconds.
  if [ ${#unlisted[@]} -ge 3 ]; then unlisted+=("and perhaps others"); break; fi
  newer=$(newer_patches "$name" "$version") || unlisted+=("$name")
  for patch in $newer; do
    if restores "$name" "$patch"; then say "$name $version has the newer patch $patch"; status=1; break; fi
  done
done < <(sort -u "$work/packages")

if [ ${#unlisted[@]} -gt 0 ]; then say "could not check for newer patches, because NuGet's sources gave no versions of ${unlisted[*]}"; fi
if [ -n "$unaudited" ]; then say "could not check for vulnerabilities, because NuGet's sources gave no audit data"; fi
if [ $status != 0 ]; then say "raise those versions in Directory.Packages.props, or add them there under \"Only in the programs\""; fi
exit $status
