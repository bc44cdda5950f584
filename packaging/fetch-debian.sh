#!/usr/bin/env bash
# fetch-debian.sh RELEASE[/ARCH] FOLDER PACKAGE …: unpacks packages of another Debian release or architecture in a folder, without installing them.
# apt fetches them from where this machine gets its own packages and checks the signatures; its state stays in a folder of its own.
set -euo pipefail

release=${1%/*} folder=$2 arch=
if [[ $1 == */* ]]; then arch=${1#*/}; fi
shift 2
keys=/usr/share/keyrings/debian-archive-keyring.gpg
codename=$(. /etc/os-release 2>/dev/null && [ "$ID" = debian ] && echo "$VERSION_CODENAME") || codename=
if [ -z "$codename" ] || [ ! -e $keys ] || ! command -v apt-get >/dev/null; then echo "fetch-debian.sh: this machine does not use Debian's archive" >&2; exit 1; fi
# shellcheck disable=SC2016 # apt's own variable.
source=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' "Release: $codename" | head -n 1)

work=$(mktemp -d); trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/cache/archives/partial"
echo "deb [signed-by=$keys] $source $release main" >"$work/sources.list"
apt=(
  apt-get -q -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work/cache" -o Dir::State::Status=/dev/null -o "APT::Sandbox::User=$(id -un)" -o Acquire::Languages=none
  -o Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false
)
if [ -n "$arch" ]; then apt+=(-o "APT::Architecture=$arch" -o "APT::Architectures=$arch"); fi
"${apt[@]}" update >/dev/null
(cd "$work" && "${apt[@]}" download "$@" >/dev/null)
mkdir -p "$folder"
for package in "$work"/*.deb; do dpkg-deb -x "$package" "$folder"; done
# Links that begin with / would lead to this system's files.
find "$folder" -type l -lname '/*' | while read -r link; do
  target=$folder$(readlink "$link")
  if [ -e "$target" ]; then ln -sfr "$target" "$link"; fi
done
