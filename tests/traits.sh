# shellcheck shell=bash
# Reads what test projects declare about themselves; part of ./dev. It reads the sources, because installing and building depend on it.

test_projects() { local file; for file in tests/*/*/*.csproj; do case $file in tests/Kits/*) ;; *) basename "$file" .csproj ;; esac; done; }

# folder_of PROJECT
folder_of() { local file; for file in tests/*/"$1/$1.csproj"; do echo "${file%/*}"; done; }

# trait_of PROJECT NAME: the values of a trait of the whole project.
trait_of() {
  local file; file=$(folder_of "$1")/Traits.cs
  if [ -e "$file" ]; then sed -n "s/^\[assembly: Trait(\"$2\", \"\(.*\)\")\].*/\1/p" "$file"; fi
}

has_local_tests() { ! grep -qsF '[assembly: SystemTest]' "$(folder_of "$1")/Traits.cs"; }
has_system_tests() { grep -rqE --include='*.cs' --exclude-dir={obj,bin} '^ *\[.*\bSystemTest\b' "$(folder_of "$1")"; }

# projects_of_tier local|system|long
projects_of_tier() {
  local project
  for project in $(test_projects); do
    if [ "$1" = long ] || { [ "$(trait_of "$project" Tier)" != Long ] && "has_$1_tests" "$project"; }; then echo "$project"; fi
  done
}

# programs_of PROJECT: which of etcd, etcdctl and etcdutl its project file refers to.
programs_of() { sed -n 's|.*\.\./apps/\(etcd[a-z]*\)/.*|\1|p' "$(folder_of "$1")/$1.csproj"; }
