#!/usr/bin/env bash
# debian-archives.sh [-security]: prints the addresses from which this machine may get Debian's own packages, or their security updates,
# the likeliest first. It exits with 3 if the machine does not run Debian.
set -euo pipefail

if ! grep -qsx ID=debian /etc/os-release || ! command -v apt-get >/dev/null; then
  echo "debian-archives.sh: this machine does not use Debian's archive" >&2
  exit 3
fi
suites="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)|(old|un)*stable|testing|sid"

# shellcheck disable=SC2016 # apt's own variables.
sources() { apt-get indextargets --format '$(REPO_URI) $(RELEASE)' "$@" 'Created-By: Packages' 'Component: main'; }

# Only the package lists say whose a source is. A fresh machine has none, and there the configuration alone counts.
archives=$({ sources 'Origin: Debian'; sources --no-release-info; } | awk -v suites="^($suites)${1:-}\$" \
  '$2 ~ suites && !seen[$1]++ { print $1 }')
if [ -z "$archives" ]; then echo "debian-archives.sh: no source in /etc/apt has the main component of Debian${1:-}" >&2; exit 1; fi
echo "$archives"
