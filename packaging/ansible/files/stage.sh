# shellcheck shell=sh
# Prints how far this machine is: empty, foreign, or a stage of member.state (docs/formats/joining.md#memberstate).
record=/etc/etcd/ssl/member.state

if command -v etcd >/dev/null && ! etcd join --help 2>&1 | grep -q -e --if-needed; then
  echo foreign
elif [ -e $record ]; then
  # The file may hold a secret, so only this word is printed. Like the server, it counts a damaged file as that of a running member.
  sed -n 's/^stage preparing$/empty/p; s/^stage //p' $record | grep -x -E 'empty|founding|joining' || echo running
elif grep -qsE '^ *(ETCD_INITIAL_CLUSTER|ETCD_CONFIG_FILE|DAEMON_ARGS)="?[^"]' /etc/etcd/etcd.conf /etc/default/etcd; then
  echo foreign
else
  echo empty
fi
