# shellcheck shell=sh
# pending.sh PACKAGE: prints what is left to do until the service runs that package: install, restart or nothing.
set -e
case $1 in
  *.deb)
    wanted="$(dpkg-deb --field "$1" Version) installed"
    present=$(dpkg-query --show --showformat='${Version} ${db:Status-Status}' etcd 2>/dev/null) || present=
    ;;
  *)
    wanted=$(rpm --query --package "$1")
    present=$(rpm --query etcd) || present=
    ;;
esac

if [ "$present" != "$wanted" ]; then
  echo install
elif readlink "/proc/$(systemctl show --property=MainPID --value etcd)/exe" | grep -q ' (deleted)$'; then
  echo restart
else
  echo nothing
fi
