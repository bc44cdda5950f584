using Etcd.TestKit;

namespace Setup;

/// <summary>docs/secure/harden.md, as it is printed, on the cluster of the guide with cfssl (tests/Manual/Documents).</summary>
public sealed class HardeningTests
{
    [Fact]
    public void Page_OnAHandMadeCluster_PassesTheSecurityCheck_AndTheClientFailsNoRequest()
    {
        string[] page = ServiceSite.BlocksOf("secure/harden.md");
        Assert.InRange(CountLines(page[0]) + (3 * CountLines(page[1])) + page[2..].Sum(CountLines), 1, 20);
        ServiceSite.Run($$"""
            install -d -o etcd /srv/backup; mkdir /srv/desk; cd /srv/desk
            new() { name=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 900 -subj /CN=$name \
              -keyout $name-key.pem -out $name.pem "$@" 2>/dev/null; }
            new ca
            for each in server:serverAuth client:clientAuth member:serverAuth,clientAuth; do
              new ${each%:*} -CA ca.pem -CAkey ca-key.pem -addext basicConstraints=CA:false -addext extendedKeyUsage=${each#*:} \
                -addext subjectAltName=IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3
            done
            cat >etcd.service <<'END'
            {{ReadDocument("etcd.service")}}
            END
            cat >etcd.conf <<'END'
            {{ReadDocument("etcd.conf")}}
            END
            for n in 1 2 3; do
              boot $n; etc=/srv/machine$n/etc; mkdir $etc/etcd/ssl; cp ca.pem server*.pem member*.pem $etc/etcd/ssl
              own="s|,https*://127.0.0.1:2379||; /initial.cluster[ =]/I!s/220.101/220.10$n/g; s/192.168.220.10/127.0.0./g"
              sed "$own; s/name node1/name node$n/" etcd.service >$etc/systemd/system/etcd.service
              sed "$own" etcd.conf >$etc/etcd/etcd.conf
              # Under systemd, `etcd check` finds these ports itself for its trial, which cannot see a member that runs as another user.
              echo CHECK_ETCD_RUNNING_PORTS=2379,2380 >>$etc/etcd/etcd.conf
              echo 'systemctl enable etcd; systemctl start etcd' | on $n &
            done
            wait

            printf 'export ETCDCTL_%s\n' ENDPOINTS=https://127.0.0.1:2379,https://127.0.0.2:2379,https://127.0.0.3:2379 >endpoints
            printf 'export ETCDCTL_%s\n' CACERT=$PWD/ca.pem CERT=$PWD/client.pem KEY=$PWD/client-key.pem >/srv/app.env
            app() { (. /srv/app.env; . /srv/desk/endpoints; etcdctl "$@"); }
            fails app doctor --security; says 'follow docs/secure/harden.md'; says 'need .etcd adopt. before'
            (while [ ! -e end ]; do if app put /app/key value >>written 2>errors; then sleep 0.3; else cat errors >>failed; fi; done) &
            client=$!

            cat >prepare <<'END'
            {{page[0]}}
            END
            bash -e prepare
            for n in 1 2 3; do sed "s/node1/node$n/" <<'END' | on $n; done
            {{page[1]}}
            END
            on 3 <<'END'
            . /etc/etcd/etcdctl.env
            {{page[2]}}
            {{page[3]}}
            mkdir /etc/app; mv /run/app /etc/app/etcd; mkdir -p /etc/prometheus; mv /run/prometheus /etc/prometheus/etcd
            sed 's|/etc/app|/srv/machine3&|' /etc/app/etcd/etcdctl.env >/srv/new.env; mv /srv/new.env /srv/app.env
            switched=$(wc -l </srv/desk/written); until [ $(wc -l </srv/desk/written) -gt $((switched + 1)) ]; do sleep 0.1; done
            set +e
            {{page[4]}}
            verdict=$?; set -e; test $verdict = 0
            if etcdctl doctor --security | grep keys.used; then exit 1; fi
            cd /etc/prometheus/etcd
            curl -sS --cacert ca.pem --cert client.pem --key client-key.pem https://127.0.0.1:2379/metrics | grep ^etcd_archive_lag
            END
            touch end; wait $client
            if [ -e failed ]; then cat failed; exit 1; fi
            test $(cat /srv/machine?/run/starts | wc -l) = 6
            """);
    }

    [Fact]
    public void LinkToRootsSettings_GoesWithTheAdoption() => ServiceSite.Run("""
        boot 1
        on 1 <<'END'
        etcdctl pki up --members a=127.0.0.1 --out secure; cp -r secure/a/* /etc/etcd; chown -R etcd /etc/etcd/ssl; systemctl start etcd
        etcd adopt --ca-key secure/ca --yes; test -L /etc/etcd/etcdctl.env
        etcd adopt --undo --yes; test ! -L /etc/etcd/etcdctl.env
        END
        """);

    /// <summary>A file's text and a continued line are not commands.</summary>
    private static int CountLines(string block) =>
        block.Split('\n').Count(static line => !line.StartsWith("ETCD_", StringComparison.Ordinal) && line is not ("EOF" or [' ', ..]));

    private static string ReadDocument(string name) =>
        File.ReadAllText(Path.Combine(Golden.Root, "../Manual/Documents/documents", name));
}
