using System.Globalization;
using Etcd.Certificates.Names;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Security;
using static Etcd.Doctor.Security.Observation;

namespace Etcd.Doctor.Security.Rules;

/// <summary>Whom the CAs admit, and for how long the certificates last.</summary>
internal static class CertificateRules
{
    private static readonly TimeSpan s_soon = TimeSpan.FromDays(30);

    public static IEnumerable<Rule> All =>
    [
        new("own-ca", "etcd has a CA of its own", ["CIS 2.7"], HasOwnAuthority),
        new("clients-as-peers", "A client's certificate does not open the peer port", [], KeepsClientsFromPeerPort),
        new("expiry", "No certificate expires within 30 days", [], NothingExpires),
    ];

    /// <summary>It never passes: a member cannot know what else its CA signs.</summary>
    private static IReadOnlyList<Observation> HasOwnAuthority(Inspection cluster) => cluster.Each(report =>
    {
        LoadedCertificate[] trusted = [.. report.Client.Authorities, .. report.Peer.Authorities];
        if (new[] { Side.Client, Side.Peer }.FirstOrDefault(side => TrustsTheSystem(side.Of(report))) is { } open)
            return Failed(
                $"{open.Flag("trusted-ca-file")} is not set, so it admits certificates of every public CA", Fixes.AddTls(cluster));
        if (trusted.Length == 0)
            return Failed("it has no CA", Fixes.AddTls(cluster));
        // kubeadm's name for the CA of kubelets and users.
        if (trusted.Any(static authority => authority.CommonName == "kubernetes"))
            return Failed("it trusts \"CN=kubernetes\", the CA of the Kubernetes cluster", Fixes.ReplaceCertificates(cluster));
        string names = string.Join(", ", trusted.Select(static authority => $"\"{authority.Subject}\"").Distinct(StringComparer.Ordinal));
        return NotChecked($"it trusts {names}; what else they sign cannot be seen");
    });

    private static bool TrustsTheSystem(TlsFacts tls) => tls is { RequiresCertificate: true, TrustedCaFile.Length: 0 };

    private static IReadOnlyList<Observation> KeepsClientsFromPeerPort(Inspection cluster) => cluster.Each(
        report =>
        {
            if (!TransportRules.ServesTls(report.Peer) || !report.Peer.RequiresCertificate
                || report.Peer.ListenUrls.Any(static url => new ListenerFacts(url).IsPlainText))
            {
                return Failed("its peer port serves callers without a certificate", Fixes.AddTls(cluster));
            }
            if (report.Peer.AllowedNames.Count > 0)
                return Passed($"its peer port admits only {string.Join(", ", report.Peer.AllowedNames)}");
            if (TrustsTheSystem(report.Peer))
                return Failed("its peer port admits certificates of every public CA", Fixes.AddTls(cluster));
            return SharedAuthority(report) is { } shared
                ? Failed(
                    $"the peer port accepts certificates of \"{shared.Subject}\", the CA of the clients", AdmitOnlyMembers(cluster, report))
                : Passed("its peer port does not trust the CA of the clients");
        },
        member => member.PeerListeners.Any(static one => one.IsPlainText || one.ServesAnybody == true)
            ? Failed("its peer port serves callers without a certificate", Fixes.AddTls(cluster))
            : member.PeerListeners.Any(static one => one.ServesClient)
                ? Failed("its peer port accepts the client certificate of this check", SeparateAuthorities)
                : null);

    /// <summary>The client port may also trust the peers' CA, as after <c>pki up</c>. The clients' own CA is then the one that has issued
    /// the certificate of the client port.</summary>
    private static LoadedCertificate? SharedAuthority(SecurityFactsResponse report)
    {
        LoadedCertificate[] shared =
            [.. report.Client.Authorities.Where(client => report.Peer.Authorities.Any(peer => AreRelated(client, peer)))];
        string? issuer = report.Client.Certificates.FirstOrDefault()?.Issuer;
        bool clientsHaveTheirOwn = report.Client.Authorities.Except(shared).Any(own => own.Subject == issuer);
        return clientsHaveTheirOwn ? null : shared.FirstOrDefault();
    }

    /// <summary>The same CA, or one has issued the other.</summary>
    private static bool AreRelated(LoadedCertificate one, LoadedCertificate other) =>
        one.PublicKeySha256 == other.PublicKeySha256
        || (one.Subject != other.Subject && (one.Issuer == other.Subject || other.Issuer == one.Subject));

    private static Fix SeparateAuthorities => new(
        "give the peers a CA of their own (etcdctl pki rotate --peers, if pki up made the certificates), or set --peer-cert-allowed-cn");

    /// <summary>A name that is missing in the list would cut its member off, so all must be known.</summary>
    private static Fix AdmitOnlyMembers(Inspection cluster, SecurityFactsResponse report)
    {
        if (cluster.Facts.Members.All(static one => one.Member.RenewsCertificates))
        {
            return new Fix(
                "the members reject them only while they have a leader. Give the peers a CA of their own, which no client notices",
                cluster.Commands.Anywhere("pki", "rotate", "--peers"));
        }
        string[] names =
        [
            .. cluster.Facts.Members
                .SelectMany(static member =>
                    member.Report?.Peer.Certificates.Select(static own => own.CommonName).DefaultIfEmpty("") ?? [""])
                .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
        ];
        if (!names.All(static name => name.Length > 0 && name.All(static c => char.IsAsciiLetterOrDigit(c) || "-_.:".Contains(c))))
            return SeparateAuthorities;
        string list = string.Join(',', names);
        Fix fix = Fixes.Set(report.Process, [Side.Peer.Setting("cert-allowed-cn", list) with
        {
            ConfigKey = "allowed-cn",
            YamlValue = $"[{list}]",
        }]);
        return fix with { Advice = fix.Advice + "; no client may have one of these names, and a new member's must be added" };
    }

    private static Observation RenewsInTime(Inspection cluster, MemberFacts member)
    {
        if (member.CannotRenew)
            return Failed("it cannot renew its certificates", new Fix("doctor has the cause", cluster.Commands.Anywhere("doctor")));
        // A short certificate from a company's root is not due yet when its last 30 days begin.
        long limit = (cluster.Facts.AskedAt + s_soon).ToUnixTimeSeconds();
        if (member.Metrics.All("etcd_expiry_timestamp_seconds")
            .Any(end => end.Label("what") == "company-certificate" && end.Value <= limit))
        {
            return Failed(
                "its certificate from the company's root does not last for 30 more days",
                new Fix("have a new one signed", cluster.Commands.Anywhere("pki", "rotate", "--ca-request", "ca.csr")));
        }
        return member.Metrics.Sum("etcd_pki_ca_expiring") > 0
            ? Failed("its CAs are due for a rotation", new Fix("replace them", cluster.Commands.Anywhere("pki", "rotate")))
            : Passed("it renews its certificates by itself, and none of its CAs is due for a rotation");
    }

    private static IReadOnlyList<Observation> NothingExpires(Inspection cluster) => cluster.Each(member =>
    {
        if (member.Member.RenewsCertificates)
            return RenewsInTime(cluster, member.Member);
        (string Subject, DateTimeOffset NotAfter)[] known = member.Report is { } report
            ? [.. new[] { report.Client, report.Peer }.SelectMany(static tls => tls.Certificates.Concat(tls.Authorities))
                .Select(static one => (one.Subject, DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(one.NotAfter, 0, 253_402_300_799))))]
            : [.. member.ClientListeners.Concat(member.PeerListeners).Select(static one => one.Certificate).OfType<ShownCertificate>()
                .Select(static one => (one.Subject, one.NotAfter))];
        if (known.Length == 0)
            return NotChecked(member.Report is null ? "it has shown no certificate" : "it has no certificate");
        (string subject, DateTimeOffset end) = known.MinBy(static one => one.NotAfter);
        string day = end.UtcDateTime.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        if (end - cluster.Facts.AskedAt <= s_soon)
        {
            return Failed(
                $"\"{subject}\" {(end < cluster.Facts.AskedAt ? "expired" : "expires")} on {day}",
                subject != Kubeadm.Ca && known.Any(static one => one.Subject == Kubeadm.Ca)
                    ? new Fix("kubeadm upgrade does not renew it for this etcd; renew it on that node", Kubeadm.Renew)
                    : new Fix(
                        "issue it again and replace the files; etcdctl pki up renews what it has made, "
                            + "and etcdctl pki rotate replaces a CA",
                        member.Member.HasStarted
                            ? cluster.Commands.At(member.Member, "pki", "check", $"--endpoint={member.Member.Endpoint}")
                            : ""));
        }
        return member.Report is null
            ? NotChecked($"the certificates that it shows last until {day}, but those of its CAs cannot be seen")
            : Passed($"its certificates and CAs last until {day} at least");
    });
}
