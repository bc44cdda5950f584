namespace Setup;

/// <summary>A running service whose settings have changed.</summary>
public sealed class RestartTests
{
    [Fact]
    public void RestartLineOfTheManual_AfterAnEditThatOnlyRootCanRead_Ends() => ServiceSite.Run($$"""
        for n in 1 2 3; do
          boot $n
          printf 'ETCD_%s\n' NAME=m$n LISTEN_PEER_URLS=http://127.0.0.$n:2380 INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.$n:2380 \
            LISTEN_CLIENT_URLS=http://127.0.0.$n:2379 ADVERTISE_CLIENT_URLS=http://127.0.0.$n:2379 \
            INITIAL_CLUSTER=m1=http://127.0.0.1:2380,m2=http://127.0.0.2:2380,m3=http://127.0.0.3:2380 >/srv/machine$n$conf
          echo "chmod 600 $conf; systemctl enable etcd; systemctl start etcd" | on $n &
        done
        wait
        echo ETCD_LOG_LEVEL=info >>/srv/machine2$conf
        until etcdctl member ok-to-stop m2 --no-reserve 2>&1 | grep 'only root can try it'; do sleep 0.5; done
        on 2 <<'END'
        {{ServiceSite.BlocksOf("operate/autopilot.md")[0]}}
        test $(wc -l </run/starts) = 2
        END
        """);

    [Theory]
    [InlineData("printf '%s\\n' $variables >$conf")]
    [InlineData("printf '%s\\n' [Service] ExecStart=/usr/bin/etcd WorkingDirectory=/var/lib/etcd \"Environment=$variables\" >$unit")]
    public void LoneMemberOfThePackage_WithTheSettingsOfAGuide_SaysThatStartDoesNothing(string follow) => ServiceSite.Run($$"""
        boot 1
        on 1 <<'END'
        conf=/etc/etcd/etcd.conf unit=/etc/systemd/system/etcd.service
        variables='ETCD_NAME=node1 ETCD_DATA_DIR=/var/lib/etcd/node1 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:2380'
        systemctl enable etcd; systemctl start etcd
        echo ETCD_MAX_TXN_OPS=7 >$conf; until etcdctl doctor; do sleep 0.5; done
        {{follow}}
        systemctl start etcd
        until etcdctl doctor >said; grep 'still runs alone on localhost' said; do sleep 0.5; done
        grep -o 'systemctl restart .*' said | sh -e
        etcdctl member list | grep node1; test -z "$(etcdctl doctor | grep 'still runs alone')"
        END
        """);
}
