#!/usr/bin/env bash
# fetch-debian.sh [--security] RELEASE[/ARCH] FOLDER PACKAGE …: unpacks packages of another Debian release or architecture in a folder,
# without installing them. --security includes the release's security updates. FOLDER/var/lib/dpkg/status.d describes each package.
# apt fetches them from where this machine gets its own packages and checks the signatures; its state stays in a folder of its own.
# The folder must not exist, and appears only when it is whole. The exit code is 3 if this machine does not run Debian.
set -euo pipefail

list_archives=$(dirname "${BASH_SOURCE[0]}")/debian-archives.sh updates=
if [ "$1" = --security ]; then updates=$("$list_archives" -security); shift; fi
release=${1%/*} folder=$2 arch=
if [[ $1 == */* ]]; then arch=${1#*/}; fi
shift 2
keys=/usr/share/keyrings/debian-archive-keyring.gpg
archives=$("$list_archives")

work=$(mktemp -d); trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/cache/archives/partial"
apt=(
  apt-get -q -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work/cache" -o Dir::State::Status=/dev/null -o "APT::Sandbox::User=$(id -un)" -o Acquire::Languages=none
  -o Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false -o APT::Update::Error-Mode=any
)
if [ -n "$arch" ]; then apt+=(-o "APT::Architecture=$arch" -o "APT::Architectures=$arch"); fi

# A source that is not Debian's fails the check of the signatures.
download() {
  local archive
  for archive in $archives; do
    echo "deb [signed-by=$keys] $archive $release main" >"$work/sources.list"
    if [ -n "$updates" ]; then echo "deb [signed-by=$keys] ${updates%%$'\n'*} $release-security main" >>"$work/sources.list"; fi
    if "${apt[@]}" update >/dev/null && (cd "$work" && "${apt[@]}" download "$@" >/dev/null); then return; fi
  done
  return 1
}

download "$@"
part=$folder.part
rm -rf "$part"; mkdir -p "$part/var/lib/dpkg/status.d"
for package in "$work"/*.deb; do
  dpkg-deb -x "$package" "$part"
  dpkg-deb --field "$package" >"$part/var/lib/dpkg/status.d/$(dpkg-deb --field "$package" Package)"
done
# Links that begin with / would lead to this system's files.
find "$part" -type l -lname '/*' | while read -r link; do
  target=$part$(readlink "$link")
  if [ -e "$target" ]; then ln -sfr "$target" "$link"; fi
done
mv -T "$part" "$folder"
