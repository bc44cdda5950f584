using Etcd.Foundation;

namespace Etcd.Pki.Cluster;

/// <summary>The script that makes the packaged systemd unit run a member on its machine.</summary>
internal static class MachineScript
{
    public const string FileName = "prepare.sh";

    private const string AdmitUser = """
        # A folder that only root may enter gets the service's group, and stays closed to other users.
        if [ -n "$(find "$root$folder/" -maxdepth 0 -group 0 ! -perm -o+x)" ]; then
          chown :etcd "$root$folder"
          chmod g+x,g-w "$root$folder"
        fi
        """;

    // Stored by sharp.2: a unit in the folder of each member, which --switch-unit removes.
    /// <param name="folder">Where the member's folder is on its machine.</param>
    /// <param name="data">The data directory.</param>
    /// <param name="peerUrl">The member's own: a data directory that does not mention it belongs to another cluster.</param>
    /// <param name="admitsUser">Whether it lets the user etcd enter the folder.</param>
    public static string Text(string folder, string data, string peerUrl, bool admitsUser = true) => ShellLine.Of($$"""
        #!/bin/sh
        # Prepares this machine to run its member with the packaged etcd.service. Run it as root; it may be repeated.
        # --switch-unit also removes a copy of this folder's etcd.service from /etc/systemd/system, and restarts the member.
        # ROOT is put before every path, for tests.
        set -e
        root=${ROOT:-}
        folder={{folder}}
        data={{data}}
        peer_url={{peerUrl}}
        units=$root/etc/systemd/system
        fail() { printf 'prepare.sh: %s\n' "$*" >&2; exit 1; }

        {{(admitsUser ? AdmitUser : ""):ready}}

        # Debian's packages start a cluster of one when they are installed. On its data, this member would ignore the other members.
        if [ -d "$root$data/member/wal" ] && ! grep -rqaF "$peer_url" "$root$data/member"; then
          # A running member locks its database, so only its response counts, and a busy machine needs time for that.
          patience=1s database=$root$data/member/snap/db
          if [ -e "$database" ] && ! flock --nonblock --shared "$database" true; then patience=10s; fi
          revision=$({ etcdctl --endpoints=http://127.0.0.1:2379 --command-timeout=$patience endpoint status -w fields ||
            timeout 5 etcdutl snapshot status "$database" -w fields; } 2>/dev/null | sed -n 's/^"Revision" : //p')
          case $revision in
            0 | 1) grep -rqaF http://localhost:2380 "$root$data/member" ;;
            *) false ;;
          esac ||
            fail {{ShellLine.Of($"{data} holds the data of another cluster. To start a new one: {MoveAside(data):ready}")}}
          systemctl stop etcd
          unused=$(mktemp -d "$root$data/unused.XXXXXX")
          mv "$root$data/member" "$unused"
          echo "Moved the unused store of the package's first start to $unused"
        fi

        # The packaged unit reads /etc/etcd, and cannot see or write some other paths.
        settings=$(
          [ "$folder" = /etc/etcd ] || {{PrintEnvironmentFile(folder):ready}}
          case ":$folder/:$data/" in *:/home/* | *:/root/* | *:/run/user/*) echo ProtectHome=no ;; esac
          case ":$folder/:$data/" in *:/tmp/* | *:/var/tmp/*) echo PrivateTmp=no ;; esac
          case $data/ in /usr/* | /etc/* | /boot/*) {{PrintWritablePath(data):ready}} ;; esac
        )
        if [ -n "$settings" ]; then
          mkdir -p "$units/etcd.service.d"
          printf '[Service]\n%s\n' "$settings" >"$units/etcd.service.d/pki.conf"
        else
          rm -f "$units/etcd.service.d/pki.conf"
        fi

        if [ "${1:-}" = --switch-unit ] && [ -f "$units/etcd.service" ] && [ ! -L "$units/etcd.service" ]; then
          [ -e "$root/lib/systemd/system/etcd.service" ] || [ -e "$root/usr/local/lib/systemd/system/etcd.service" ] ||
            fail "the packaged etcd.service is missing: install etcd from its Debian package or tarball first"
          cmp -s "$units/etcd.service" "$root$folder/etcd.service" ||
            fail "/etc/systemd/system/etcd.service was edited: move the changes to a drop-in, then copy $folder/etcd.service over it"
          systemctl stop etcd
          chown -R etcd:etcd "$root$data" "$root$folder/ssl"
          chmod 700 "$root$data"
          rm "$units/etcd.service" "$root$folder/etcd.service"
          systemctl daemon-reload
          systemctl reenable etcd
          systemctl start etcd
        else
          systemctl daemon-reload
        fi

        """);

    private static string PrintEnvironmentFile(string folder) =>
        Print($"EnvironmentFile={SettingsValue.ForUnitLine(folder + "/etcd.conf")}");

    private static string PrintWritablePath(string data) => Print($"ReadWritePaths={SettingsValue.ForUnit(data)}");

    private static string MoveAside(string data) => ShellLine.Of($"systemctl stop etcd && mv {data}/member {data}/member.old");

    private static string Print(string line) => ShellLine.Of($@"printf '%s\n' {line}");
}
