using Etcd.TestKit;

namespace Setup;

/// <summary>packaging/check-data: the service never begins an empty store beside an existing one unasked.</summary>
public sealed class CheckDataTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("/var/lib/etcd/default", "")]
    [InlineData("/srv/a store", "ETCD_DATA_DIR=\"/srv/a store\"\n")]
    [InlineData("/srv/etcd", "DAEMON_ARGS=\"--name x --data-dir /srv/etcd --quota-backend-bytes=1\"\n")]
    [InlineData("/srv/etcd", "ETCD_DATA_DIR=/var/lib/etcd/default\nETCD_DATA_DIR='/srv/etcd'\n")]
    [InlineData("/srv/etcd", "DAEMON_ARGS=--config-file=/etc/etcd.yaml\n")]
    [InlineData("/var/lib/etcd/json", "ETCD_CONFIG_FILE=/etc/member.json\n")]
    public void Store_WhereTheServiceLooks_IsFine(string store, string settings) =>
        Run(store, settings, "$check >said; test ! -s said");

    [Theory]
    [InlineData("/var/lib/etcd/node1.etcd", "", "/var/lib/etcd/default")]
    [InlineData("/var/lib/etcd", "", "/var/lib/etcd/default")] // Where etcd's own unit file and kubeadm have it.
    [InlineData("/var/lib/etcd/default", "ETCD_DATA_DIR=/var/lib/etcd/new\n", "/var/lib/etcd/new")]
    public void Store_Elsewhere_IsNamedWithTheFix(string store, string settings, string configured) => Run(store, settings, $"""
        fails $check; says '^The etcd service would begin an empty store in {configured}[.]'; says '^  {store} ('
        tail -n 1 said | grep 'systemctl enable --now etcd$'
        """);

    [Fact]
    public void Settings_ThatTheServerRejects_KeepTheServiceStopped() =>
        Run("", "DAEMON_ARGS=--no-such-flag", "fails $check; says 'cannot be used'; says no-such-flag");

    [Fact]
    public void Unit_ThatStartsAScript_IsJudgedByItsVariables() => Run("/var/lib/etcd/default", "", """
        drop_in "$(printf 'ExecStart=\nExecStart=/usr/local/bin/start')"; $check
        echo ETCD_DATA_DIR=/srv/new >$conf; fails $check; says 'empty store in /srv/new'
        """);

    [Theory]
    [InlineData("ETCD_CERT_FILE=\"/home/ops/my certs/a.pem\"", "ProtectHome=no")]
    [InlineData("DAEMON_ARGS=\"--name x --peer-key-file /root/a.pem --debug\"", "ProtectHome=no")]
    [InlineData("ETCD_DATA_DIR=/srv/link", "ProtectHome=no")]
    [InlineData("ETCD_CONFIG_FILE=/etc/tls.yaml", "ProtectHome=no")]
    [InlineData("ETCD_LISTEN_CLIENT_URLS=http://[::1]:1,unix:///tmp/etcd.sock\nETCD_ADVERTISE_CLIENT_URLS=http://a:1", "PrivateTmp=no")]
    [InlineData("ETCD_DATA_DIR=/usr/local/etcd", "ReadWritePaths=\"-/usr/local/etcd\"")]
    [InlineData("ETCD_ARCHIVE_URL=file:///usr/local/etcd", "ReadWritePaths=\"-/usr/local/etcd\"")]
    [InlineData("DAEMON_ARGS=--archive-url=file:///home/ops", "ProtectHome=no")]
    [InlineData("DAEMON_ARGS=--log-outputs=stderr,/usr/local/etcd/log", "ReadWritePaths=\"-/usr/local/etcd\"")]
    [InlineData("ETCD_AUTH_TOKEN=jwt,priv-key=/home/ops/a.pem", "ProtectHome=no")]
    [InlineData("ETCD_ENCRYPTION_KEY=file:/home/ops/key", "ProtectHome=no")]
    [InlineData("ETCD_ENCRYPTION_KEY=file:/etc/etcd/key", "")]
    [InlineData("VAULT_CACERT=/home/ops/a.pem", "ProtectHome=no")]
    [InlineData("ETCD_AUDIT_LOG_PATH=/usr/local/etcd/log", "ReadWritePaths=\"-/usr/local/etcd\"")]
    [InlineData("ETCD_CERT_FILE=/etc/etcd/a.pem\n#ETCD_KEY_FILE=/home/ops/a.pem", "")]
    public void Path_OutsideTheSandbox_IsNamedAndOpened(string settings, string line) => Run("", settings, $"""
        mkdir -p /usr/local/etcd /home/ops; ln -s ../home/ops /srv/link
        printf '%s\n' peer-transport-security: "  key-file: '/home/ops/a.pem' # mine" >/etc/tls.yaml
        {(line.Length > 0 ? "fails" : "")} $check
        $check --fix; $check >said; test ! -s said
        test "$(grep -sv '^[#[]' /etc/systemd/system/etcd.service.d/paths.conf)" = '{line}'
        """);

    /// <summary>The script is installed as by the tarball, so /usr/bin/etcd is another program.</summary>
    private static void Run(string store, string settings, string script) => ServiceTests.Run($$"""
        check=/usr/local/lib/etcd/check-data; mkdir /usr/local/lib/etcd; ln -sf /given/etcd /usr/local/bin/etcd
        cp /usr/bin/check-data $check
        cat >/etc/default/etcd <<'END'
        {{settings}}
        END
        printf 'name: x\ndata-dir: "/srv/etcd" # here\n' >/etc/etcd.yaml; echo '{"data-dir": "/var/lib/etcd/json"}' >/etc/member.json
        if [ -n '{{store}}' ]; then mkdir -p '{{store}}/member/wal'; echo x >'{{store}}/member/wal/0.wal'; fi
        {{script}}
        """, Path.Combine(Golden.Root, "../../packaging/check-data"));
}
