using Etcd.TestKit;

namespace DropIn;

/// <summary>Everything that a situation can choose. Choices of one topic exclude each other.</summary>
internal static class Topics
{
    private static readonly string[] s_hosts = ["127.0.0.1", "127.0.0.2", "::1", "localhost"];

    public static Choice[][] All { get; } =
        [ClientAddresses, PeerAddresses, ClientTls, PeerTls, Members, Access, V2, Listeners, Layouts, Histories, Deliveries, Variables];

    private static Choice[] ClientAddresses =>
    [
        ClientsAt("0.0.0.0"), ClientsAt("[::]"), ClientsAt("localhost"), ClientsAt("[::1]"), ClientsAt("127.0.0.2"),
        ClientsAt("[0:0:0:0:0:0:0:1]"), ClientsAt("[::ffff:127.0.0.1]"), ClientsAt("127.0.0.1", "[::1]"), ClientsAt("0.0.0.0", "127.0.0.1"),
        ClientsAt("0.0.0.0", "[::1]"), ClientsAt("0.0.0.0", "[::]"), ClientsAt("etcd.example"), ClientsAt(""),
    ];

    private static Choice[] PeerAddresses =>
    [
        PeersAt("0.0.0.0", "127.0.0.1"), PeersAt("0.0.0.0", "[::1]"), PeersAt("[::]", "127.0.0.1"), PeersAt("[::1]", "[::1]"),
        PeersAt("localhost", "localhost"), PeersAt("[::1]", "[::1]", "[0:0:0:0:0:0:0:1]"), PeersAt("127.0.0.1", "127.0.0.1", "localhost"),
        PeersAt("127.0.0.1", "[::ffff:127.0.0.1]"), PeersAt("0.0.0.0", "127.0.0.1", "127.0.0.2"),
    ];

    private static Choice[] ClientTls =>
    [
        new("https", static plan => Https(plan, Issue(plan))),
        new("https and http on one port", static plan => Https(plan, Issue(plan)).ClientSchemes = ["https", "http"]),
        new("https with a CA", static plan => Https(plan, Issue(plan)).Set(("trusted-ca-file", plan.Pki.CaFile))),
        new("mutual TLS", static plan => Https(plan, Issue(plan)).Set(("trusted-ca-file", plan.Pki.CaFile), ("client-cert-auth", true))),
        new("auto TLS", static plan => Https(plan, null).Set(("auto-tls", true))),
        new("auto TLS with a CA", static plan => Https(plan, null).Set(("auto-tls", true), ("trusted-ca-file", plan.Pki.CaFile))),
        new("empty CA file", static plan => Https(plan, Issue(plan)).Set(("trusted-ca-file", plan.Pki.Write("empty.pem", "")))),
        new("https without a certificate", static plan => Https(plan, null)),
        new("expired certificate",
            static plan => Https(plan, plan.Pki.Issue(starts: TimeSpan.FromHours(-9), ends: TimeSpan.FromHours(-1)))),
        new("certificate of tomorrow", static plan => Https(plan, plan.Pki.Issue(starts: TimeSpan.FromDays(1)))),
        new("certificate without names", static plan => Https(plan, plan.Pki.Issue(hosts: []))),
        new("certificate for clients only", static plan => Https(plan, plan.Pki.Issue(usages: [TestPki.ClientAuth]))),
        new("certificate with a URI only", static plan => Https(plan, OpenSsl(plan, "rsa:2048", "URI:spiffe://example/etcd"))),
        new("Ed25519 certificate", static plan => Https(plan, OpenSsl(plan, "ed25519", "IP:127.0.0.1"))),
        new("key of another certificate", static plan => Https(plan, Issue(plan) with { Key = Issue(plan).Key })),
        new("certificate and key in one file", static plan => Https(plan, Joined(plan, Issue(plan)))),
        new("unused certificate", static plan => Https(plan, plan.Pki.Issue(hosts: [])).ClientSchemes = ["http"]),
        new("unused missing certificate", static plan => plan.Set(("cert-file", "missing.pem"), ("key-file", "missing-key.pem"))),
        new("client-cert-auth on http", static plan => plan.Set(("client-cert-auth", true), ("trusted-ca-file", plan.Pki.CaFile))),
    ];

    private static Choice[] PeerTls =>
    [
        new("peer mutual TLS", static plan => PeerHttps(plan, Issue(plan)).Set(("peer-client-cert-auth", true))),
        new("peer https with a CA", static plan => PeerHttps(plan, Issue(plan))),
        new("peer auto TLS", static plan => (plan.PeerScheme, plan.Settings["peer-auto-tls"]) = ("https", true)),
        new("peer certificate for servers only",
            static plan => PeerHttps(plan, plan.Pki.Issue(usages: [TestPki.ServerAuth])).IsAlone = true),
        new("unused missing peer certificate",
            static plan => plan.Set(("peer-cert-file", "missing.pem"), ("peer-key-file", "missing.pem"))),
        new("unused peer certificate", static plan => PeerHttps(plan, plan.Pki.Issue(hosts: [])).PeerScheme = "http"),
    ];

    private static Choice[] Members =>
    [
        new("two members", static plan => plan.HasSecondMember = true),
        new("beside a Go member", static plan => plan.HasSecondMember = plan.IsSecondMemberGo = true),
    ];

    private static Choice[] Access => [new("authentication", static plan => plan.HasAuthentication = true)];

    private static Choice[] V2 => [Flag("enable-v2", true), Flag("enable-v2", false)];

    private static Choice[] Listeners =>
    [
        new("metrics listener", static plan => plan.Set(("listen-metrics-urls", $"http://127.0.0.1:{plan.ThirdPort}"))),
        new("metrics on 0.0.0.0", static plan => plan.Set(("listen-metrics-urls", $"http://0.0.0.0:{plan.ThirdPort}"))),
        new("metrics over https", static plan => plan.Set(("listen-metrics-urls", $"https://127.0.0.1:{plan.ThirdPort}"))),
        new("HTTP listener", static plan => plan.Set(("listen-client-http-urls", $"http://127.0.0.1:{plan.ThirdPort}"))),
        Flag("enable-pprof", true), Flag("enable-grpc-gateway", false), Flag("host-whitelist", "127.0.0.1,::1"),
        Flag("cors", "https://a.example:8443"),
    ];

    private static Choice[] Layouts =>
    [
        new("default data directory", static plan => plan.Settings.Remove("data-dir")),
        new("data directory with lost+found", static plan => Folder(plan, "data/lost+found")),
        new("data directory that all can read", static plan => File.SetUnixFileMode(Folder(plan, "data"), (UnixFileMode)0b111_101_101)),
        new("data directory behind a link",
            static plan => Directory.CreateSymbolicLink(Path.Combine(plan.Folder, "data"), Folder(plan, "../disk-" + plan.Name))),
        new("data directory is a file", static plan => File.WriteAllText(Path.Combine(plan.Folder, "data"), "")),
        new("empty member folder", static plan => Folder(plan, "data/member")),
        Flag("data-dir", "deep/er/da ta/"), Flag("wal-dir", "log"), Flag("wal-dir", "data/log"), Flag("wal-dir", "data/member/wal"),
        Flag("wal-dir", "data"),
        new("log folder with lost+found", static plan => plan.Set(("wal-dir", Path.GetDirectoryName(Folder(plan, "log/lost+found"))!))),
        new("empty log folder", static plan => plan.Set(("wal-dir", Folder(plan, "log")))),
    ];

    private static Choice[] Histories =>
    [
        new("restart", static plan => plan.History = History.OwnRun),
        new("restart after a kill", static plan => plan.History = History.OwnRunKilled),
        new("takeover from Go", static plan => plan.History = History.GoRun),
        new("restore", static plan => plan.History = History.OwnRestore),
        new("restore by Go", static plan => plan.History = History.GoRestore),
    ];

    private static Choice[] Deliveries =>
    [
        new("variables", static plan => plan.Delivery = Delivery.Variables),
        new("config file", static plan => plan.Delivery = Delivery.ConfigFile),
    ];

    private static Choice[] Variables =>
    [
        Variable("ETCD_ROOT_PASSWORD", "secret"), Variable("ETCD_SNAPSHOT_COUNT", ""), Variable("ETCD_SNAPSHOT_COUNT", "many"),
        Variable("ETCD_MAX_TXN_OPS", "\"200\""), Variable("ETCD_BCRYPT_COST", "5"), Variable("ETCD_INITIAL_CLUSTER_TOKEN", "a # comment"),
    ];

    private static Choice ClientsAt(params string[] hosts) =>
        new($"clients at '{string.Join(',', hosts)}'", plan => plan.ClientHosts = hosts);

    private static Choice PeersAt(string listen, string advertised, string? listed = null) => new(
        $"peers at {listen} as {advertised}{(listed is null ? "" : " listed as " + listed)}",
        plan => (plan.PeerListenHost, plan.PeerHost, plan.ListedPeerHost) = (listen, advertised, listed));

    private static Choice Flag(string name, object value) => new($"--{name}={value}".ToLowerInvariant(), plan => plan.Set((name, value)));

    private static Choice Variable(string name, string value) => new($"{name}={value}", plan => plan.Variables[name] = value);

    private static string Folder(Plan plan, string path) => Directory.CreateDirectory(
        Path.Combine(plan.Folder, path), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute).FullName;

    private static TestPair Issue(Plan plan) => plan.Pki.Issue(hosts: s_hosts);

    private static TestPair Joined(Plan plan, TestPair pair)
    {
        string both = plan.Pki.Write($"both-{plan.Name}.pem", File.ReadAllText(pair.Key) + File.ReadAllText(pair.Cert));
        return pair with { Cert = both, Key = both };
    }

    private static TestPair OpenSsl(Plan plan, string key, string names)
    {
        string[] content = ["-newkey", key, "-subj", "/CN=server", "-addext", $"subjectAltName={names}"];
        string[] arguments = ["req", "-x509", "-nodes", .. content, "-keyout", "key.pem", "-out", "cert.pem"];
        RealTool.Run(RealTool.Require("openssl", "openssl"), arguments, directory: plan.Folder).Succeeded();
        return new TestPair("cert.pem", "key.pem", Serial: "");
    }

    private static Plan Https(Plan plan, TestPair? pair)
    {
        plan.ClientSchemes = ["https"];
        if (pair is not null)
            plan.Set(("cert-file", pair.Cert), ("key-file", pair.Key));
        return plan;
    }

    private static Plan PeerHttps(Plan plan, TestPair pair)
    {
        plan.PeerScheme = "https";
        plan.Set(("peer-cert-file", pair.Cert), ("peer-key-file", pair.Key), ("peer-trusted-ca-file", plan.Pki.CaFile));
        return plan;
    }
}
