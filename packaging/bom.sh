#!/usr/bin/env bash
# bom.sh RELEASE [SOURCE …]: for each package whose path is a line of the standard input, writes PACKAGE.cdx.json, as CycloneDX 1.6.
#
# Scanners see little in machine code, so the bill is read from the sources: the project.assets.json of each project in the package, and
# the folder of an image's files, for the system's libraries. A zip's sources are the .deps.json of its programs.
# Nothing in a bill depends on the time or the place.
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Analyzers and build tasks have no files for run time. The runtime is a part of a program, and of no library.
restored() {
  jq '(.targets[] | to_entries[] | select(.value.type == "package" and (.value.runtime // {} | keys | any(endswith(".dll")))) | .key | split("/")),
      (.project.frameworks[].downloadDependencies[]? | select(.name | test("App\\.Runtime")) | [.name, (.version | ltrimstr("[") | split(",")[0])])
    | {name: .[0], version: .[1], purl: "pkg:nuget/\(.[0])@\(.[1])"}' "$1"
}

published() {
  jq '.libraries | to_entries[] | select(.value.type == "package" or .value.type == "runtimepack") | .key | ltrimstr("runtimepack.")
    | split("/") | {name: .[0], version: .[1], purl: "pkg:nuget/\(.[0])@\(.[1])"}' "$1"
}

console_page() {
  jq '.packages | to_entries[] | select(.key != "" and (.value.dev | not)) | (.key | sub(".*node_modules/"; "")) as $name
    | {$name, version: .value.version, purl: "pkg:npm/\($name | sub("@"; "%40"))@\(.value.version)"}' web/console/package-lock.json
}

# libraries TREE: each file by its hash, and the Debian packages that they come from.
libraries() {
  (cd "$1" && find . -type f -name '*.so*' -exec sha256sum {} +) |
    jq --raw-input 'split("  .") | {type: "file", name: .[1], hashes: [{alg: "SHA-256", content: .[0]}]}'
  debian_packages "$1" | jq --raw-input 'split(" ") | {name: .[0], version: .[1], purl: "pkg:deb/debian/\(.[0])@\(.[1] | @uri)"}'
}

# debian_packages TREE: prints the name and version of each package that the tree lists, or else of which this machine has the very files.
debian_packages() {
  local path own=()
  if [ -d "$1/var/lib/dpkg/status.d" ]; then
    awk '$1 == "Package:" { name = $2 } $1 == "Version:" { print name, $2 }' "$1"/var/lib/dpkg/status.d/*
    return
  fi
  while read -r path; do
    # dpkg knows a file under /lib or under /usr/lib.
    if cmp -s "$path" "$1$path"; then own+=("$path" "${path#/usr}" "$(realpath "$path")"); fi
  done < <(find "$1" -type f -name '*.so*' -printf '/%P\n')
  { dpkg-query --search "${own[@]}" 2>/dev/null || true; } | sed 's/: .*//' | sort -u |
    xargs --no-run-if-empty dpkg-query --show --showformat "\${Package} \${Version}\n"
}

components() {
  local source
  for source in "$@"; do
    if [ ! -e "$source" ]; then echo "bom: $source is missing; ./dev package makes it" >&2; return 1; fi
    if [ -d "$source" ]; then libraries "$source"; elif [[ $source == *.deps.json ]]; then published "$source"; else restored "$source"; fi
    case $source in apps/etcd/* | src/hosting/Etcd.Hosting/* | */etcd.deps.json) console_page ;; esac
  done
}

mapfile -t files
if [ ${#files[@]} -eq 0 ]; then exit; fi
found=$(components "${@:2}")
for file in "${files[@]}"; do
  # The projects name the runtime of the architecture that was built last.
  case $file in *amd64.* | *x86_64.*) machines=x64 ;; *arm64.* | *aarch64.*) machines=arm64 ;; *) machines='x64 arm64' ;; esac
  jq --slurp --arg machines "$machines" --arg name "${file##*/}" --arg version "$1" --arg hash "$(sha256sum <"$file" | cut -d' ' -f1)" '{
    bomFormat: "CycloneDX", specVersion: "1.6", version: 1,
    metadata: {component: {type: "application", $name, $version, hashes: [{alg: "SHA-256", content: $hash}]}},
    components: map(($machines | split(" ")[]) as $machine | {type: "library"} + .
      | (.name, .purl | strings) |= sub("\\.linux-(x64|arm64)"; ".linux-\($machine)")) | unique
  }' <<<"$found" >"$file.cdx.json"
done
