using Etcd.TestKit;

namespace Setup;

/// <summary>Machines on the loopback addresses of one scratch machine, each with its own /etc, /var/lib, /var/log and /run. Small
/// scripts stand in for systemctl and scp.</summary>
/// <remarks>In a script, <c>boot N</c> makes the machine 127.0.0.N, and <c>on N</c> runs its standard input there.
/// They share /srv.</remarks>
internal static class ServiceSite
{
    /// <summary>The variable with the folder of credentials is how a member finds its unit without systemd's control groups.</summary>
    private const string Tools = """
        for program in etcd etcdctl; do ln -sf /given/$program /usr/bin/$program; done
        rm -f /usr/bin/systemctl /usr/bin/scp
        cat >/usr/bin/systemctl <<'END'
        #!/bin/bash
        shopt -s nullglob
        unit=/etc/systemd/system/etcd.service; [ -f $unit ] || unit=/lib/systemd/system/etcd.service
        lines() { sed -z 's/\\\n//g' $unit /etc/systemd/system/etcd.service.d/*.conf | sed -n "s/^$1=//p"; }
        runs() { [ -s /run/pid ] && grep -qs '^State:.[^Z]' /proc/$(cat /run/pid)/status; }
        stop() { ! runs || kill $(cat /run/pid); while runs; do sleep 0.1; done; }
        start() {
          ! runs || return 0
          user=$(lines User | tail -n 1); user=${user:-root}; echo start >>/run/starts; : >/run/log
          for name in $(lines LogsDirectory); do install -d -o $user /var/log/$name; done
          (
            unset ${!ETCDCTL_@}; set -a; CREDENTIALS_DIRECTORY=/run/credentials/etcd.service
            eval "$(lines Environment | sed "s/%H/$(hostname)/")"
            for file in $(lines EnvironmentFile); do [ ! -f ${file#-} ] || . ${file#-}; done
            cd /var/lib/etcd; eval "exec setpriv --reuid $user --regid $user --clear-groups $(lines ExecStart)"
          ) </dev/null >/run/log 2>&1 &
          echo $! >/run/pid
          until grep -q 'ready to serve' /run/log; do runs || { cat /run/log; exit 1; }; sleep 0.1; done
        }
        case $1 in
          enable) mkdir -p /etc/systemd/system/multi-user.target.wants; ln -sf $unit /etc/systemd/system/multi-user.target.wants ;;
          start) start ;; stop) stop ;; restart) stop; start ;;
        esac
        END
        cat >/usr/bin/scp <<'END'
        #!/bin/bash
        target=${!#}; machine=${target%%:*}
        exec cp "${@:1:$#-1}" /srv/machine${machine##*.}${target#*:}
        END
        chmod +x /usr/bin/systemctl /usr/bin/scp
        boot() {
          mkdir -p /srv/machine$1/run /srv/machine$1/var/log /srv/machine$1/var/lib; cp -a /etc /srv/machine$1
          install -d -m 700 -o etcd -g etcd /srv/machine$1/var/lib/etcd
        }
        on() {
          unshare --mount --propagation unchanged sh -ec '
            for each in etc run var/log var/lib; do mount --bind /srv/machine$0/$each /$each; done
            cd /run; exec bash -ec "$1"' $1 "$(cat)" </dev/null
        }
        export ETCDCTL_COMMAND_TIMEOUT=60s ETCDCTL_DIAL_TIMEOUT=60s

        """;

    public static void Run(string script) => ServiceTests.Run(Tools + script);

    /// <summary>The texts of a page's code blocks, for these machines.</summary>
    public static string[] BlocksOf(string page) =>
    [
        .. File.ReadAllText(Path.Combine(Golden.Root, "../../docs", page)).Replace("10.0.0.", "127.0.0.", StringComparison.Ordinal)
            .Split("```").Where(static (_, at) => at % 2 == 1).Select(static block => Unindent(block.Split('\n')[1..])),
    ];

    /// <summary>The last line has the indentation of the closing fence.</summary>
    private static string Unindent(string[] lines) =>
        string.Join('\n', lines[..^1].Select(line => line[Math.Min(line.Length, lines[^1].Length)..]));
}
