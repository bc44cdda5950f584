#!/usr/bin/env bash
# package.sh PROGRAMS[:PROGRAMS] INTO [KIND …]: makes packages from a folder with the programs (out/bin) in the folder INTO: a deb, an rpm, a tarball, an
# image and the chart, or those kinds that are named. The kind "folder" is the tarball unpacked, for `./dev install`. With a folder for each of several
# architectures, each gets its packages, and one more image has them all. A folder from publish-desktop.sh becomes a zip.
#
# Each package gets a bill of materials. With SIGNING_KEY, the path of an ECDSA or RSA key in PEM, SHA256SUMS gets a signature.
#
# The same commit gives the same bytes: names are sorted, owners are root, and every time is that of the commit.
set -euo pipefail

packaging=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(dirname "$packaging")
source "$packaging/architectures.sh"
programs=(etcd etcdctl etcdutl cfssl cfssljson cfssl-certinfo)
variants=(etcd root-etcd bitnami-etcd)
# The packages of Debian 13 with an image's libraries. Its OpenSSL 3.5 has the post-quantum key exchange, and needs the next three.
image_packages=(libssl3t64 libc6 zlib1g libzstd1 libsqlite3-0)

say()  { printf '%s\n' "package: $*" >&2; }
fail() { say "$*"; exit 1; }

# What the programs need of glibc: the highest version that they name.
needed_glibc() { cat "$1"/* | grep -aoE 'GLIBC_2\.[0-9]+' | sort -uV | tail -n 1 | sed 's/GLIBC_//'; }

# check_runtime PROGRAMS: machine code names its compiler, which has the runtime's version. The server also prints that version.
check_runtime() {
  local version named
  named=$(grep -ahoE '\.NET: ilc [0-9.]+' "$1"/* || true; "${emulator[@]}" "$1/etcd" --version || true)
  for version in $(grep -oP '\.NET(: ilc)? \K[0-9.]+' <<<"$named"); do check_runtime_version "$version" "linux-${arch/amd64/x64}"; done
}

# check_runtime_version VERSION RUNTIME: rejects programs that were built before the pinned patch was raised.
check_runtime_version() {
  local pinned
  pinned=$(sed -En "s/.*<RuntimePatch( Condition=.*'$2'\")?>([0-9.]+)<.*/\2/p" "$root/Directory.Packages.props" | tail -n 1)
  printf '%s\n' "$pinned" "$1" | sort -CV ||
    fail "the programs contain .NET $1, and packages need the fixes of $pinned: build them again with ./dev package"
}

# fill FILE NAME=VALUE …: a template with @NAME@ filled in.
fill() {
  local text pair; text=$(cat "$1"); shift
  for pair in "$@"; do text=${text//"@${pair%%=*}@"/"${pair#*=}"}; done
  printf '%s\n' "$text"
}

# The value for the line "# @OWN_UNIT@" of an installing script.
own_unit() { printf 'OWN_UNIT='; sed '1d; 2s/^# //' "$packaging/own-unit.sh"; }

# man_page PROGRAM "WHAT IT IS": its help, and that of each command if it can list them.
man_page() {
  local name=$1 program=$stage/bin/$1 command
  printf '.TH %s 1 "%s" "etcd %s"\n.SH NAME\n%s \\- %s\n.SH DESCRIPTION\n' "${name^^}" "${date%T*}" "$release" "$name" "$2"
  verbatim "${emulator[@]}" "$program" --help
  if [[ $name == etcdctl || $name == etcdutl ]]; then
    echo '.SH COMMANDS'
    for command in $("${emulator[@]}" "$program" __complete -- ''); do
      printf '.SS %s %s\n' "$name" "$command"; verbatim "${emulator[@]}" "$program" "$command" --help
    done
  fi
}

verbatim() { echo .nf; { "$@" 2>&1 || true; } | sed 's/\\/\\e/g; s/-/\\-/g; s/^\([.'\'']\)/\\\&\1/'; echo .fi; }

# The tree that all packages have in common, as it stands below /usr.
make_tree() {
  local name notices
  mkdir -p "$stage"/{bin,lib/etcd,lib/systemd/system,share/man/man1,share/doc/etcd/examples}
  for name in "${programs[@]}"; do
    [ -x "$1/$name" ] || fail "$1/$name is missing; ./dev publish makes it"
    [ "$(architecture_of "$1/$name")" = "$arch" ] || fail "$1/$name is not for $arch, as $1/etcd is"
    install -m 0755 "$1/$name" "$stage/bin/"
  done
  install -m 0755 "$packaging"/check-{data,restart} "$stage/lib/etcd/"
  install -m 0644 "$packaging/etcd.service" "$stage/lib/systemd/system/"
  # This copy stays as it is, for postinst and install.sh.
  install -m 0644 "$packaging/etcd.service" "$stage/lib/etcd/"
  install -m 0644 "$packaging"/etcd.{conf,yaml} "$stage/share/doc/etcd/examples/"
  install -D -m 0644 -t "$stage/share/etcd/monitoring" "$packaging"/monitoring/{alerts.yml,grafana.json}
  install -m 0644 "$root/docs/reference/flags.md" "$packaging/debian/copyright" "$stage/share/doc/etcd/"
  "$packaging/manual.sh" "$stage/share/doc/etcd"
  # Of .NET's runtime, which the programs contain.
  notices=$(find "${NUGET_PACKAGES:-$HOME/.nuget/packages}" -maxdepth 3 -path '*ilcompiler/*' -name THIRD-PARTY-NOTICES.TXT | sort -V | tail -n 1)
  if [ -n "$notices" ]; then install -m 0644 "$notices" "$stage/share/doc/etcd/THIRD-PARTY-NOTICES.txt"
  else say "NuGet's folder has no notices of .NET's runtime: the packages lack THIRD-PARTY-NOTICES.txt"; fi

  mkdir -p "$stage"/share/{bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
  for name in etcdctl etcdutl; do
    "${emulator[@]}" "$stage/bin/$name" completion bash >"$stage/share/bash-completion/completions/$name"
    "${emulator[@]}" "$stage/bin/$name" completion zsh >"$stage/share/zsh/vendor-completions/_$name"
    "${emulator[@]}" "$stage/bin/$name" completion fish >"$stage/share/fish/vendor_completions.d/$name.fish"
  done
  man_page etcd 'distributed key-value store' | gzip -9n >"$stage/share/man/man1/etcd.1.gz"
  man_page etcdctl 'client of etcd' | gzip -9n >"$stage/share/man/man1/etcdctl.1.gz"
  man_page etcdutl 'tool for the data files of etcd' | gzip -9n >"$stage/share/man/man1/etcdutl.1.gz"
  man_page cfssl 'certificate authority and tool for certificates' | gzip -9n >"$stage/share/man/man1/cfssl.1.gz"
  man_page cfssljson 'writes the answers of cfssl to files' | gzip -9n >"$stage/share/man/man1/cfssljson.1.gz"
  man_page cfssl-certinfo 'shows certificates' | gzip -9n >"$stage/share/man/man1/cfssl-certinfo.1.gz"
}

make_deb() {
  local tree=$work/deb file=$into/etcd_${release}_$arch.deb script
  if ! command -v dpkg-deb >/dev/null; then say "no dpkg-deb here: the .deb is left out"; return; fi
  mkdir -p "$tree"/{DEBIAN,etc/default,etc/init.d,lib/systemd/system}
  cp -a "$stage" "$tree/usr"
  # Where Debian's package has it.
  cp "$packaging/etcd.service" "$tree/lib/systemd/system/"
  rm -r "$tree/usr/lib/systemd"
  # These two are to the byte those of etcd-server: dpkg then passes them on between the packages without a question, edited or not.
  install -m 0644 "$packaging/debian/etcd.default" "$tree/etc/default/etcd"
  install -m 0755 "$packaging/debian/etcd.init" "$tree/etc/init.d/etcd"
  printf '%s\n' /etc/default/etcd /etc/init.d/etcd >"$tree/DEBIAN/conffiles"
  printf 'etcd (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' "$release" "$maintainer" \
    "$(TZ=UTC LC_ALL=C date -d "@$SOURCE_DATE_EPOCH" '+%a, %d %b %Y %T +0000')" | gzip -9n >"$tree/usr/share/doc/etcd/changelog.gz"
  find "$tree/usr/share/doc/etcd" -name 'THIRD-PARTY-*' -exec gzip -9n {} +
  install -D -m 0644 "$packaging/debian/lintian-overrides" "$tree/usr/share/lintian/overrides/etcd"
  # The page that /etc/default/etcd points to.
  mkdir -p "$tree/usr/share/doc/etcd-server/op-guide"
  gzip -9n "$tree/usr/share/doc/etcd/flags.md"
  ln -s ../../etcd/flags.md.gz "$tree/usr/share/doc/etcd-server/op-guide/configuration.md.gz"

  fill "$packaging/debian/preinst" "$(own_unit)" >"$tree/DEBIAN/preinst"
  chmod 755 "$tree/DEBIAN/preinst"
  for script in postinst prerm postrm; do install -m 0755 "$packaging/debian/$script" "$tree/DEBIAN/"; done
  fill "$packaging/debian/control" "VERSION=$release" "ARCH=$arch" "GLIBC=$glibc" "MAINTAINER=$maintainer" \
    "SIZE=$(du -sk --exclude=DEBIAN "$tree" | cut -f 1)" >"$tree/DEBIAN/control"
  (cd "$tree" && find usr lib -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zxz -z3 --build "$tree" "$file" >/dev/null
}

make_rpm() {
  local tree=$work/rpm/tree
  if ! command -v rpmbuild >/dev/null; then say "no rpmbuild here: the .rpm is left out"; return; fi
  mkdir -p "$tree/var/lib/etcd"
  cp -a "$stage" "$tree/usr"
  rm "$tree/usr/lib/etcd/etcd.service"
  mv "$tree"/usr/share/zsh/{vendor-completions,site-functions}
  install -D -m 0644 -t "$tree/etc/etcd" "$packaging/rpm/etcd.conf"
  # Fedora's unit leaves the name and the data directory to etcd.conf, or else to the server's defaults.
  sed -i "/^# Name, data directory/d; s/^\(Environment=DAEMON_ARGS=\) .*/\1/" "$tree/usr/lib/systemd/system/etcd.service"
  fill "$packaging/rpm/etcd.spec" "VERSION=$release" "GLIBC=$glibc" "$(own_unit | sed s/%/%%/g)" >"$work/rpm/etcd.spec"
  rpmbuild --quiet -bb --target "$(machine_of "$arch")-linux" --buildroot "$tree" --define "_topdir $work/rpm" \
    --define "_dbpath $work/rpm/db" "$work/rpm/etcd.spec" >/dev/null
  mv "$work"/rpm/RPMS/*/*.rpm "$into/"
}

make_folder() {
  local folder=$1/etcd-$release-$arch
  cp -a "$stage" "$folder"
  fill "$packaging/install.sh" "GLIBC=$glibc" "MACHINE=$(machine_of "$arch")" "$(own_unit)" >"$folder/install.sh"
  chmod 755 "$folder/install.sh"
}

make_tarball() {
  make_folder "$work"
  archive "$work" "etcd-$release-$arch" | gzip -n >"$into/etcd-$release-$arch.tar.gz"
}

# make_zip PROGRAMS: for Windows or macOS, with the names that Go's etcd has for them.
make_zip() {
  local pack name program extension=
  # As in osx-arm64/11.0.1.
  pack=$(jq -er '.libraries | keys[] | capture("NETCore.App.Runtime.(?<pack>(win|osx)-.*)").pack' "$1/etcd.deps.json")
  check_runtime_version "${pack#*/}" "${pack%/*}"
  name=etcd-$release-$(sed 's/^win/windows/; s/^osx/darwin/; s/x64/amd64/' <<<"${pack%/*}")
  say "$name.zip"
  cp -RT --no-preserve=mode "$1" "$work/$name"
  if [[ $pack == win-* ]]; then extension=.exe; fi
  for program in "${programs[@]}"; do chmod 755 "$work/$name/$program$extension"; done
  install -m 0644 "$packaging/debian/copyright" "$work/$name/"
  "$packaging/manual.sh" "$work/$name/manual"
  find "$work/$name" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
  (cd "$work" && find "$name" -type f | LC_ALL=C sort | TZ=UTC zip -qX -@ "$into/$name.zip")
  add_bills "$name.zip" "$work/$name"/*.deps.json
}

# choose_libraries: sets "from" to the root directory that has the image's libraries; it is empty for this machine's own.
# They are fetched for each build, so that an image has the latest security updates.
choose_libraries() {
  local status=0 not_debian=3
  if [ ${#emulator[@]} -eq 0 ]; then from=${ETCD_IMAGE_LIBRARIES:-}; else from=${ETCD_FOREIGN_LIBRARIES:-}; fi
  if [ -n "$from" ]; then return; fi
  if [ ${#emulator[@]} -gt 0 ] || [ -z "${ETCD_OWN_GLIBC:-}" ]; then
    "$packaging/fetch-debian.sh" --security "trixie/$arch" "$work/libraries" "${image_packages[@]}" || status=$?
    if [ $status -eq 0 ]; then from=$work/libraries; return; fi
    if [ ${#emulator[@]} -gt 0 ]; then fail "Debian 13's libraries for $arch could not be fetched"; fi
    [ $status -eq $not_debian ] || fail "Debian 13's libraries could not be fetched; to use this machine's: ETCD_OWN_GLIBC=1 ./dev package"
  fi
  say "the image gets this machine's libraries; it has the post-quantum key exchange only if they include OpenSSL 3.5 or later"
}

# add_library TREE NAME [PATH]: copies a library and what it needs into the image, at its own path or at PATH. Fails if it is missing.
add_library() {
  local folder triplet; triplet=$(machine_of "$arch")-linux-gnu
  for folder in {/usr,}/{"lib/$triplet",lib64,lib}; do
    if [ ! -e "$from$folder/$2" ]; then continue; fi
    if [ -e "$1${3:-$folder/$2}" ]; then return; fi
    install -D "$from$folder/$2" "$1${3:-$folder/$2}"
    add_needed "$1" "$from$folder/$2"
    return
  done
  return 1
}

# add_needed TREE FILE: the libraries that an ELF file names. The loader is left out, because each program names its path.
add_needed() {
  local name
  for name in $(readelf --dynamic "$2" 2>/dev/null | sed -n '/\[ld-/d; s/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    add_library "$1" "$name" || fail "${2##*/} needs $name, which is missing for $arch"
  done
}

# add_libraries TREE: those that the programs name, and those for TLS and SQLite, which they open when they need them.
add_libraries() {
  local from program loader
  command -v readelf >/dev/null || fail "an image needs readelf: install binutils"
  choose_libraries
  for program in "$1"/usr/local/bin/*; do
    add_needed "$1" "$program"
    for loader in $(readelf --program-headers "$program" 2>/dev/null | grep -oE '/[^ ]*/ld-[^]]*'); do
      add_library "$1" "${loader##*/}" "$loader" || fail "${program##*/} needs $loader, which is missing for $arch"
    done
  done
  add_library "$1" libssl.so.3 || add_library "$1" libssl.so.1.1 || say "no libssl for $arch here: TLS will fail in the image"
  add_library "$1" libsqlite3.so.0 || say "no libsqlite3 for $arch here: cfssl -db-config will fail in the image"
  # Scanners and bom.sh read the packages' versions here, as in other images without dpkg.
  if [ -d "$from/var/lib/dpkg/status.d" ]; then install -D -m 0644 -t "$1/var/lib/dpkg/status.d" "$from"/var/lib/dpkg/status.d/*; fi
}

# An image of the format that all container tools read, made of files alone. packaging/Containerfile says the same to those who have an engine.
# https://github.com/opencontainers/image-spec
make_image() {
  local tree=$work/image/tree variant
  mkdir -p "$tree"/{usr/local/bin,etc/ssl/certs,tmp} "$work/image/data/var/lib/etcd"
  cp -a "$stage"/bin/* "$tree/usr/local/bin/"
  add_libraries "$tree"
  cp /etc/ssl/certs/ca-certificates.crt "$tree/etc/ssl/certs/" 2>/dev/null || say "no /etc/ssl/certs/ca-certificates.crt here: the image has no public authorities"
  printf 'root:x:0:0::/:\netcd:x:65532:65532::/var/lib/etcd:\n' >"$tree/etc/passwd"
  printf 'root:x:0:\netcd:x:65532:\n' >"$tree/etc/group"
  chmod 1777 "$tree/tmp"
  chmod 700 "$work/image/data/var/lib/etcd"
  archive "$tree" . >"$work/image/programs.tar"
  tar --append --file="$work/image/programs.tar" --format=gnu --owner=etcd:65532 --group=etcd:65532 --mtime="@$SOURCE_DATE_EPOCH" -C "$work/image/data" ./var/lib/etcd
  make_bitnami_layer
  gzip -nk "$work"/image/*.tar
  for variant in "${variants[@]}"; do make_variant; done
}

# The paths that Bitnami's charts use. The program knows by its name which script it stands for.
make_bitnami_layer() {
  local tree=$work/image/bitnami name
  mkdir -p "$tree"/opt/bitnami/{scripts/etcd,etcd/bin,etcd/conf} "$tree/bitnami/etcd"
  for name in entrypoint run healthcheck prestop preupgrade snapshot; do ln -s /usr/local/bin/etcd "$tree/opt/bitnami/scripts/etcd/$name.sh"; done
  for name in etcd etcdctl etcdutl; do ln -s "/usr/local/bin/$name" "$tree/opt/bitnami/etcd/bin/"; done
  chmod 775 "$tree/bitnami/etcd"
  archive "$tree" bitnami opt >"$work/image/bitnami.tar"
}

# name_of VARIANT: etcd's operator and kubeadm read etcd's version from the tag.
name_of() { case $1 in etcd) echo "$image" ;; root-etcd) echo "localhost/etcd:v${release%%[+~]*}" ;; *) echo "localhost/$1:${image##*:}" ;; esac; }

# One image of the layers that make_image has made.
make_variant() {
  local layout=$work/image/layout-$variant names=(programs) name runs config manifest layers='' contents='' paths='' layer
  local scripts=/opt/bitnami/scripts/etcd
  case $variant in
    etcd) runs='"User":"65532:65532","WorkingDir":"/var/lib/etcd","Cmd":["/usr/local/bin/etcd"],"Volumes":{"/var/lib/etcd":{}}' ;;
    # As etcd's own image. Those who expect that give it volumes that belong to root.
    root-etcd) runs='"User":"0:0","WorkingDir":"/var/lib/etcd","Cmd":["/usr/local/bin/etcd"]' ;;
    bitnami-etcd) names+=(bitnami) runs="\"User\":\"1001\",\"Entrypoint\":[\"$scripts/entrypoint.sh\"],\"Cmd\":[\"$scripts/run.sh\"]" ;;
  esac
  mkdir -p "$layout/blobs/sha256"
  for name in "${names[@]}"; do
    layer=$(blob application/vnd.oci.image.layer.v1.tar+gzip <"$work/image/$name.tar.gz")
    layers+=,$layer paths+=",\"$(blob_path "$layer")\"" contents+=",\"sha256:$(sha256sum <"$work/image/$name.tar" | cut -d' ' -f1)\""
  done
  config=$(blob application/vnd.oci.image.config.v1+json <<END
{"created":"${date:-1970-01-01T00:00:00Z}","architecture":"$arch","os":"linux",
"config":{$runs,"Env":["PATH=/usr/local/bin","container=oci"],"StopSignal":"SIGTERM",
"ExposedPorts":{"2379/tcp":{},"2380/tcp":{}},"Labels":{"org.opencontainers.image.title":"etcd","org.opencontainers.image.version":"$release"}},
"rootfs":{"type":"layers","diff_ids":[${contents#,}]}}
END
  )
  manifest=$(blob application/vnd.oci.image.manifest.v1+json <<<"{\"schemaVersion\":2,\"mediaType\":\"application/vnd.oci.image.manifest.v1+json\",\"config\":$config,\"layers\":[${layers#,}]}")
  manifests[$variant]+=",${manifest%\}},\"platform\":{\"architecture\":\"$arch\",\"os\":\"linux\"}}"
  # Docker's classic image store, the default before Docker 29, reads only this file.
  printf '[{"Config":"%s","RepoTags":["%s"],"Layers":[%s]}]' "$(blob_path "$config")" "$(name_of "$variant")" "${paths#,}" >"$layout/manifest.json"
  write_image "$manifest" "$arch"
}

# The images of all architectures under one name, of which an engine or a registry takes the right one. Docker's classic store gets the first.
make_multiarch_image() {
  local layout=$work/layout-$variant each list=${manifests[$variant]#,}
  mkdir "$layout"
  for each in "${architectures[@]}"; do cp -alf "$work/$each/image/layout-$variant/blobs" "$layout/"; done
  cp "$work/${architectures[0]}/image/layout-$variant/manifest.json" "$layout/"
  write_image "$(blob application/vnd.oci.image.index.v1+json <<<"{\"schemaVersion\":2,\"mediaType\":\"application/vnd.oci.image.index.v1+json\",\"manifests\":[$list]}")" multiarch
}

# write_image DESCRIPTOR SUFFIX: gives that blob the variant's name, and packs the layout.
write_image() {
  local name; name=$(name_of "$variant")
  printf '{"schemaVersion":2,"manifests":[%s,"annotations":{"org.opencontainers.image.ref.name":"%s","io.containerd.image.name":"%s"}}]}' "${1%\}}" "$name" "$name" >"$layout/index.json"
  echo '{"imageLayoutVersion":"1.0.0"}' >"$layout/oci-layout"
  archive "$layout" blobs index.json manifest.json oci-layout >"$into/$variant-$release-$2.oci.tar"
}

# What `helm package` makes, without the times of day. It is the same for all architectures.
make_chart() {
  local tag=${image##*:}
  mkdir "$work/chart"
  cp -rL "$packaging/chart" "$work/chart/etcd"
  sed -i "s/^version: .*/version: $tag/; s/^appVersion: .*/appVersion: \"$tag\"/" "$work/chart/etcd/Chart.yaml"
  chmod -R u=rwX,go=rX "$work/chart"
  archive "$work/chart" etcd | gzip -n >"$into/etcd-$tag.tgz"
}

# blob TYPE: stores standard input in the image, and prints what refers to it.
blob() {
  local file sum; file=$(mktemp -p "$work")
  cat >"$file"; sum=$(sha256sum <"$file" | cut -d' ' -f1)
  printf '{"mediaType":"%s","digest":"sha256:%s","size":%d}' "$1" "$sum" "$(stat -c %s "$file")"
  mv "$file" "$layout/blobs/sha256/$sum"; chmod 644 "$layout/blobs/sha256/$sum"
}

# blob_path DESCRIPTOR: where that blob is in the image.
blob_path() { sed 's|.*"digest":"sha256:\([0-9a-f]*\)".*|blobs/sha256/\1|' <<<"$1"; }

# archive FOLDER NAME …: a tar with nothing in it that depends on the time and the place.
archive() { tar --create --sort=name --format=gnu --owner=root:0 --group=root:0 --mtime="@$SOURCE_DATE_EPOCH" -C "$@"; }

# add_bills PATTERN [SOURCE of bom.sh …]: for the packages with such a name.
add_bills() { find "$into" -maxdepth 1 -name "$1" | "$packaging/bom.sh" "$release" "${@:2}"; }

describe_packages() {
  local arch spec name projects=(apps/{etcd,etcdctl,etcdutl,cfssl,cfssljson}/obj/project.assets.json)
  add_bills 'etcd_*.deb' "${projects[@]}"
  add_bills 'etcd-*.rpm' "${projects[@]}"
  add_bills 'etcd-*.tar.gz' "${projects[@]}"
  add_bills 'etcd-*.tgz'
  for arch in "${architectures[@]}"; do add_bills "*-$arch.oci.tar" "$work/$arch/image/tree" "${projects[@]}"; done
  add_bills '*-multiarch.oci.tar' "$work"/*/image/tree "${projects[@]}"
  for spec in "$packaging"/nuget/*.nuspec; do
    spec=$(basename "$spec" .nuspec)
    add_bills "$spec.[0-9]*.nupkg" src/*/"$spec"/obj/packages/project.assets.json
  done
  for name in "${programs[@]}"; do add_bills "Etcd.Tools.$name.[0-9]*.nupkg" "apps/$name/obj/packages/project.assets.json"; done
}

sign() {
  openssl dgst -sha256 -sign "$SIGNING_KEY" -out "$into/SHA256SUMS.sig" "$into/SHA256SUMS" || fail "SIGNING_KEY is not an ECDSA or RSA key in PEM"
}

# make_packages PROGRAMS KIND …: for the architecture of those programs.
make_packages() {
  local arch glibc emulator kind
  [ -x "$1/etcd" ] || fail "$1/etcd is missing; ./dev publish makes it"
  arch=$(architecture_of "$1/etcd")
  local work=$work/$arch; local stage=$work/tree
  [ ! -e "$work" ] || fail "two folders have programs for $arch"
  emulator_for "$arch" || fail "the manual pages for $arch cannot be made"
  check_runtime "$1"
  architectures+=("$arch")
  glibc=$(needed_glibc "$1"); glibc=${glibc:-2.31}
  say "etcd $release for $arch and glibc $glibc or newer"
  make_tree "$1"
  for kind in "${@:2}"; do
    case $kind in
      deb) make_deb ;;
      rpm) make_rpm ;;
      tarball) make_tarball ;;
      image) make_image ;;
      chart) make_chart ;;
      folder) make_folder "$into" ;;
      *) fail "$kind is not a kind of package" ;;
    esac
  done
}

main() {
  [ $# -ge 2 ] || fail "usage: package.sh PROGRAMS[:PROGRAMS] INTO [deb|rpm|tarball|image|chart|folder …]"
  local kinds=("${@:3}") folders folder variant architectures=()
  local -A manifests=()
  if [ ${#kinds[@]} -eq 0 ]; then kinds=(deb rpm tarball image chart); fi
  local work into release date image maintainer
  { read -r release; read -r _; read -r date; } < <("$packaging/version.sh")
  image=localhost/etcd:$("$packaging/version.sh" image-tag)
  SOURCE_DATE_EPOCH=$(date -d "${date:-1970-01-01}" +%s); export SOURCE_DATE_EPOCH
  maintainer=${PACKAGE_MAINTAINER:-$(git -C "$root" log -1 --format='%an <%ae>' 2>/dev/null)} || maintainer='unknown <root@localhost>'

  umask 022
  work=$(mktemp -d)
  # shellcheck disable=SC2064 # The folder of this run.
  trap "rm -rf '$work'" EXIT
  mkdir -p "$2"; into=$(cd "$2" && pwd)
  rm -rf "$into"/etcd[_-]* "$into"/*-etcd-*.oci.tar "$into"/*.cdx.json "$into"/SHA256SUMS*
  if [ -d "$1" ]; then folders=("$1"); else IFS=: read -r -a folders <<<"$1"; fi
  for folder in "${folders[@]}"; do
    if grep -qsE 'App.Runtime.(win|osx)-' "$folder/etcd.deps.json"; then make_zip "$folder"; else make_packages "$folder" "${kinds[@]}"; fi
  done
  if [[ " ${kinds[*]} " == *" folder "* ]]; then return; fi
  if [ ${#architectures[@]} -gt 1 ]; then for variant in "${!manifests[@]}"; do make_multiarch_image; done; fi
  describe_packages
  (cd "$into" && find . -maxdepth 1 \( -name 'etcd*' -o -name '*.cdx.json' -o -name '*.oci.tar' -o -name '*.nupkg' \) -printf '%f\0' | sort -z | xargs -0 sha256sum >SHA256SUMS)
  if [ -n "${SIGNING_KEY:-}" ]; then sign; fi
  ls -l "$into" >&2
}

main "$@"
