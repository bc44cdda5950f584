#!/bin/sh
# version.sh [release|commit|date|image-tag]: what these sources are, from git. Without a word the first three, one per line.
#
# A commit that has a tag "v…" is that release. Any other is the newest release in CHANGELOG.md and the time of the commit, so that it
# sorts between that release and the next. The date is the commit's, not the clock's: the same commit gives the same programs.
cd "$(dirname "$0")/.." || exit 1

base=$(sed -n 's/^## \([0-9][^ ]*\).*/\1/p' CHANGELOG.md | head -n 1)
# --no-optional-locks: a build must not get in the way of a commit.
if commit=$(git --no-optional-locks describe --always --exclude='*' --abbrev=9 --dirty 2>/dev/null); then
  tag=$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null)
  date=$(TZ=UTC git log -1 --date=format-local:%Y-%m-%dT%H:%M:%SZ --format=%cd)
else
  commit='' tag="v$base" date=''
  if grep -qx '## Unreleased' CHANGELOG.md; then tag=$tag.dev; fi
fi
case $commit in
  *-dirty) tag='' ;;
esac
if [ -n "$tag" ]; then release=${tag#v}; else release=$base.git$(echo "$date" | sed 's/T/./;s/[-:]//g;s/..Z$//').$(echo "$commit" | tr - .); fi

case ${1:-} in
  release) echo "$release" ;;
  # A tag has no "+", and kubeadm fails unless it is a semantic version: there a number between dots may not begin with 0.
  image-tag) echo "$release" | sed -e 's/[+~]/-/g' -e ':join' -e 's/\(git[^.]*\)\./\1-/' -e 't join' ;;
  commit) echo "$commit" ;;
  date) echo "$date" ;;
  *) printf '%s\n' "$release" "$commit" "$date" ;;
esac
