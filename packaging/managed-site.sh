# shellcheck shell=bash disable=SC2016,SC2154
# A managed cluster from the .deb on the machines of debian-site.sh, with MinIO for its archive. The caller sets base, packages and peers.
archive=s3://backups/etcd
variables=("AWS_ENDPOINT_URL=http://$host:9000" AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY=backup-secret AWS_EC2_METADATA_DISABLED=true)
servers=()

await() {
  local limit=$((SECONDS + 240))
  until "$@" >await.log 2>&1; do
    if [ $SECONDS -gt $limit ]; then say "in vain: $*"; cat await.log >&2; exit 1; fi
    sleep 0.5
  done
}

on() { nsenter -t "${init_pids[$1]}" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "${variables[@]}" "${@:2}"; }
as_root() { on "$1" sh -c '. /etc/etcd/etcdctl.env && etcdctl "$@"' sh "${@:2}"; }
serve() { "${@:2}" >"$1.log" 2>&1 & servers+=($!); }

# boot NAME: a fresh machine on which the package has just been installed.
boot() {
  boot_copy "$base" "$1"
  cp "$packages"/etcd_*_"$(dpkg --print-architecture)".deb "$1/debs/etcd.deb"
  on "$1" dpkg -i /debs/etcd.deb >>"$1.log" 2>&1
}

# set_up NAME init|join ARGUMENT…
set_up() {
  on "$1" etcd "$2" --name "$1" --address "$net.${numbers[$1]}" "${@:3}" >&2
  on "$1" systemctl enable --quiet --now etcd
}

# grow MEMBER NAME…: adds the other machines to that member's cluster.
grow() {
  local name
  for name in "${@:2}"; do set_up "$name" join "$(as_root "$1" member invite "$name" | grep -o 'etcd1-.*')"; done
  await as_root "$1" endpoint health --cluster
}

start_bucket() {
  serve minio env MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD=backup-secret MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off \
    MINIO_CI_CD=on "$peers/minio-server/bin/minio" server --quiet --address "$host:9000" minio
  await curl -sf -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user backup:backup-secret "http://$host:9000/$(cut -d/ -f3 <<<$archive)"
}

finish() {
  kill "${servers[@]}" || true
  destroy "${!init_pids[@]}"
  wait
}
