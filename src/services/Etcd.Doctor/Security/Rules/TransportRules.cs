using Etcd.Doctor.Facts;
using Etcd.Protocol.Security;
using static Etcd.Doctor.Security.Observation;

namespace Etcd.Doctor.Security.Rules;

/// <summary>TLS on the listeners: section 2 of the CIS benchmark.</summary>
internal static class TransportRules
{
    private const string StrongSuites = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,"
        + "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

    private static readonly Fix s_closePasswordPorts =
        new("let the clients use their certificates, and remove plainHttp and each passwordSecret from the chart's values");

    public static IEnumerable<Rule> All =>
    [
        new("client-tls", "Clients are served with a certificate", ["CIS 2.1", "V-242427", "V-242428"], static c => HasTls(c, Side.Client)),
        new("client-cert-auth", "Clients need a certificate", ["CIS 2.2", "V-242423"], static c => RequiresCertificates(c, Side.Client)),
        new("client-auto-tls", "--auto-tls is off", ["CIS 2.3", "V-242379"], static c => HasNoAutoTls(c, Side.Client)),
        new("peer-tls", "Peers are served with a certificate", ["CIS 2.4", "V-242432", "V-242433"], static c => HasTls(c, Side.Peer)),
        new("peer-cert-auth", "Peers need a certificate", ["CIS 2.5", "V-242426"], static c => RequiresCertificates(c, Side.Peer)),
        new("peer-auto-tls", "--peer-auto-tls is off", ["CIS 2.6", "V-242380"], static c => HasNoAutoTls(c, Side.Peer)),
        new("plain-text", "No client or peer listener uses plain text", ["TOB-ETCD-016"], HasNoPlainText),
        new("peer-verification", "Members verify each other's certificates and addresses", ["TOB-ETCD-017"], VerifiesPeers),
        new("cipher-suites", "No weak cipher suite is offered", ["TOB-ETCD-015"], HasNoWeakSuites),
        new("post-quantum", "TLS listeners accept the post-quantum key exchange", [], static c => c.Each(AcceptsPostQuantum)),
    ];

    /// <summary>A certificate counts only if a listener uses it.</summary>
    public static bool ServesTls(TlsFacts tls) =>
        tls.ListenUrls.Any(static url =>
            url.StartsWith("https:", StringComparison.Ordinal) || url.StartsWith("unixs:", StringComparison.Ordinal));

    /// <summary>Why a look at these listeners has not settled the question.</summary>
    public static Observation? Unseen(IEnumerable<ListenerFacts> listeners) =>
        listeners.FirstOrDefault(static one => one.Problem is not null) is { } silent
            ? NotChecked($"{silent.Url}: {silent.Problem}")
            : null;

    private static IReadOnlyList<Observation> HasTls(Inspection cluster, Side side) => cluster.Each(
        report => side.Of(report) switch
        {
            var tls when !ServesTls(tls) => Failed($"no {side.Name} listener uses TLS", Fixes.AddTls(cluster)),
            { IsGenerated: true } =>
                Failed($"{side.Flag("cert-file")} is not set, and the certificate is generated", Fixes.AddTls(cluster)),
            var tls => Passed($"{side.Flag("cert-file")}={tls.CertFile}, with its key"),
        },
        member => side.Of(member) switch
        {
            [] => null,
            var all when all.All(static one => one.IsPlainText) =>
                Failed($"its listed {side.Name} URLs use http://", Fixes.AddTls(cluster)),
            var all when all.Any(static one => one.Certificate is { IsGenerated: true }) =>
                Failed("it shows a generated certificate", Fixes.AddTls(cluster)),
            var all when all.FirstOrDefault(static one => one.Certificate is not null) is { } secure =>
                Passed($"it shows a certificate from \"{secure.Certificate!.Issuer}\""),
            var all => Unseen(all),
        });

    private static IReadOnlyList<Observation> RequiresCertificates(Inspection cluster, Side side)
    {
        string flag = side.Flag("client-cert-auth");
        return cluster.Each(
            report => side.Of(report) switch
            {
                var tls when !ServesTls(tls) => Failed($"no {side.Name} listener uses TLS", Fixes.AddTls(cluster)),
                _ when side == Side.Client && HasPasswordPorts(report) =>
                    Failed("its ports for passwords ask for no certificate", s_closePasswordPorts),
                { RequiresCertificate: false } => Failed("callers are not asked for a certificate", Fixes.AddTls(cluster)),
                { ClientCertAuth: false } => Failed(
                    $"{flag} is not set; only {side.Flag("trusted-ca-file")} makes it ask for certificates",
                    Fixes.Set(report.Process, [side.Setting("client-cert-auth", "true")])),
                var tls when tls.ListenUrls.FirstOrDefault(IsPlainText) is { } plain =>
                    Failed($"{flag} is set, but has no effect on {plain}", RemovePlainText(cluster, report)),
                _ => Passed($"{flag} is set"),
            },
            member => side.Of(member) switch
            {
                [] => null,
                var all when all.Any(static one => one.IsPlainText || one.ServesAnybody == true) =>
                    Failed("it serves callers without a certificate", Fixes.AddTls(cluster)),
                var all when all.Any(static one => one.ServesAnybody is null) => Unseen(all),
                _ when member.HasSwitch(flag[2..]) =>
                    Passed($"{flag} is on its command line, and it rejects callers without a certificate"),
                _ => NotChecked($"it rejects callers without a certificate, but whether {flag} is set cannot be seen"),
            });
    }

    private static IReadOnlyList<Observation> HasNoAutoTls(Inspection cluster, Side side)
    {
        string flag = side.Flag("auto-tls");
        Setting[] off = [side.Setting("auto-tls", "false")];
        return cluster.Each(
            report => side.Of(report) switch
            {
                { AutoTls: false } => Passed($"{flag} is not set"),
                { IsGenerated: true } tls when ServesTls(tls) => Failed($"{flag} is set", Fixes.AddTls(cluster)),
                _ => Failed($"{flag} is set, though it has no effect", Fixes.Set(report.Process, off)),
            },
            member => side.Of(member) switch
            {
                var all when all.Any(static one => one.Certificate is { IsGenerated: true }) =>
                    Failed("it shows a generated certificate", Fixes.AddTls(cluster)),
                _ when member.HasSwitch(flag[2..]) => Failed($"{flag} is on its command line", Fixes.Set(null, off)),
                var all when all.Any(static one => one.Certificate is not null) => Passed("its certificate is not a generated one"),
                var all => Unseen(all),
            });
    }

    private static IReadOnlyList<Observation> HasNoPlainText(Inspection cluster) => cluster.Each(
        report =>
        {
            string[] plain = [.. report.Client.ListenUrls.Concat(report.Peer.ListenUrls).Where(IsPlainText)];
            return plain.Length == 0
                ? Passed("every TCP listener for clients and peers uses TLS")
                : Failed($"it listens on {string.Join(", ", plain)}", RemovePlainText(cluster, report));
        },
        member => member.ClientListeners.Concat(member.PeerListeners).Where(static one => one.IsPlainText).ToArray() is [_, ..] plain
            ? Failed($"it is listed at {string.Join(", ", plain.Select(static one => one.Url))}", Fixes.AddTls(cluster))
            : NotChecked("listeners that the cluster does not list cannot be seen"));

    /// <summary>Only those ports admit callers without a certificate in spite of <c>--client-cert-auth</c>.</summary>
    private static bool HasPasswordPorts(SecurityFactsResponse report) =>
        report.Client is { ClientCertAuth: true, RequiresCertificate: false } && ServesTls(report.Client);

    /// <summary>A plain listener beside one with TLS can simply go, unless it is advertised.</summary>
    private static Fix RemovePlainText(Inspection cluster, SecurityFactsResponse report)
    {
        if (HasPasswordPorts(report))
            return s_closePasswordPorts;
        MemberFacts member = cluster.Facts.Members.First(one => ReferenceEquals(one.Report, report)).Member;
        if (!ServesTls(report.Client) || report.Peer.ListenUrls.Concat(member.ClientUrls).Any(IsPlainText) || report.HasHttpListeners)
            return Fixes.AddTls(cluster);
        Fix fix = Fixes.Set(
            report.Process, [new("listen-client-urls", string.Join(',', report.Client.ListenUrls.Where(static url => !IsPlainText(url))))]);
        return fix with { Advice = $"move the clients and probes of that URL to https://, then {fix.Advice}" };
    }

    private static bool IsPlainText(string url) => new ListenerFacts(url).IsPlainText;

    private static IReadOnlyList<Observation> VerifiesPeers(Inspection cluster) => cluster.Each(
        report => report.Peer switch
        {
            var tls when !ServesTls(tls) => Failed("no peer listener uses TLS", Fixes.AddTls(cluster)),
            { IsGenerated: true } => Failed("with --peer-auto-tls, members accept any certificate of each other", Fixes.AddTls(cluster)),
            { RequiresCertificate: false } => Failed("calling members are not asked for a certificate", Fixes.AddTls(cluster)),
            { SkipsAddressCheck: true } => Failed(
                "--peer-skip-client-san-verification is set, so a peer's certificate works from any address",
                CheckPeerAddresses(report)),
            _ => Passed("no verification is skipped"),
        },
        member => member.PeerListeners.Any(static one => one.IsPlainText || one.ServesAnybody == true)
            ? Failed("its peer port serves callers without a certificate", Fixes.AddTls(cluster))
            : null);

    private static Fix CheckPeerAddresses(SecurityFactsResponse report)
    {
        const string Condition = "members reject a peer whose certificate lacks the address that it calls from, as behind NAT or a proxy";
        Fix fix = Fixes.Set(report.Process, [Side.Peer.Setting("skip-client-san-verification", "false")]);
        return fix with { Advice = $"without it, {Condition}. If there is no such peer, {fix.Advice}" };
    }

    private static IReadOnlyList<Observation> HasNoWeakSuites(Inspection cluster) => cluster.Each(
        static report => report.WeakCipherSuites.Count > 0
            ? Failed($"--cipher-suites has {string.Join(", ", report.WeakCipherSuites)}", Fixes.Set(report.Process, [Strong]))
            : Passed("its suites all have forward secrecy, and none uses RC4 or 3DES"),
        static member => member.ClientListeners.Concat(member.PeerListeners).Where(static one => !one.IsPlainText).ToArray() switch
        {
            [] => null,
            var all when all.FirstOrDefault(static one => one.WeakSuite is { Length: > 0 }) is { } weak =>
                Failed($"it accepts {weak.WeakSuite}", Fixes.Set(null, [Strong])),
            var all when all.All(static one => one.WeakSuite is "") => Passed("it rejects a handshake that offers only weak suites"),
            var all => Unseen(all),
        });

    private static Observation AcceptsPostQuantum(SecurityFactsResponse report)
    {
        const string Group = "X25519MLKEM768";
        TlsFacts[] secured = [.. new[] { report.Client, report.Peer }.Where(ServesTls)];
        if (secured.Length == 0)
            return NotChecked("no listener uses TLS");
        if (secured.All(static tls => tls.AcceptsPostQuantum))
            return Passed($"it accepts {Group}");
        if (!Version.TryParse(report.Process.OpensslVersion, out Version? library))
            return NotChecked("its TLS library is not OpenSSL");
        return library < new Version(3, 5)
            ? Warning(
                $"its OpenSSL {library} lacks {Group}",
                new Fix("run the member from the container image, or on a system with OpenSSL 3.5 or later, such as Debian 13"))
            : Warning(
                $"its OpenSSL {library} has {Group}, but it is switched off",
                new Fix($"remove --tls-max-version=TLS1.2, or add {Group} to Groups in OpenSSL's configuration, and restart the member"));
    }

    private static Setting Strong => new("cipher-suites", StrongSuites) { YamlValue = $"[{StrongSuites}]" };
}
