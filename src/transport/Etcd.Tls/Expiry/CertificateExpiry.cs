using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Foundation.Health;
using Etcd.Foundation.Metrics;

namespace Etcd.Tls;

/// <summary>Lists when the certificates in use end: our own, their intermediates, the CAs' and the ones that callers have shown. Each has
/// a series of a metric.</summary>
public sealed class CertificateExpiry
{
    /// <summary>Callers beyond these, the ones that end last, are not shown: each is a series that scrapers keep.</summary>
    private const int MostCallers = 64;

    private static readonly TimeSpan s_soon = TimeSpan.FromDays(30);
    private static readonly TimeSpan s_look = TimeSpan.FromMinutes(1);

    private readonly IReadOnlyList<TlsPolicy> _policies;
    private readonly MetricFamily<Gauge> _gauge;
    private readonly TimeProvider _clock;
    private readonly HashSet<Shown> _shown = [];

    public CertificateExpiry(IReadOnlyList<TlsPolicy> policies, MetricRegistry registry, TimeProvider clock)
    {
        (_policies, _clock) = (policies, clock);
        _gauge = registry.AddGaugeFamily(
            "etcd_tls_certificate_not_after_seconds", "Unix time at which a certificate in use ends.", "side", "kind", "subject", "serial");
    }

    /// <summary>The member renews its certificates, and reports by itself when that fails. Most certificates that callers have shown
    /// were replaced long ago.</summary>
    public bool IsManaged { get; init; }

    /// <summary>For a member that does not manage its certificates. Doctor judges them by the metric, as it does for older members.
    /// </summary>
    public static IEnumerable<Expiry> List(IReadOnlyList<TlsPolicy> policies) =>
        from one in InUse(policies, isManaged: false)
        let end = new DateTimeOffset(one.Certificate.NotAfter)
        select new Expiry($"{one.Kind}-certificate", $"a certificate \"{NameOf(one.Certificate)}\"", end)
        {
            Cause = one.Flag.Length > 0 ? $"it is in {one.Flag}" : "a caller has shown it",
            Fix = Fix(one),
            IsRenewed = one.IsGenerated,
            HasOwnCheck = true,
        };

    /// <summary>One line for each certificate that ends soon or has ended.</summary>
    public IReadOnlyList<string> Warnings() => [.. InUse(_policies, IsManaged).Where(IsNear).Select(Describe)];

    /// <summary>Keeps the metric up to date, until canceled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_look, _clock);
        try
        {
            do
                Look();
            while (await timer.WaitForNextTickAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            // As asked.
        }
    }

    /// <summary>One round of <see cref="RunAsync"/>.</summary>
    internal void Look()
    {
        List<InUseCertificate> all = InUse(_policies, IsManaged);
        var now = new HashSet<Shown>(all.Select(ShownAs));
        foreach (Shown gone in _shown.Except(now).ToArray())
        {
            _gauge.Remove(gone.Side, gone.Kind, gone.Subject, gone.Serial);
            _shown.Remove(gone);
        }
        foreach (InUseCertificate certificate in all)
        {
            Shown shown = ShownAs(certificate);
            _shown.Add(shown);
            _gauge.With(shown.Side, shown.Kind, shown.Subject, shown.Serial).Set(new DateTimeOffset(certificate.Certificate.NotAfter).ToUnixTimeSeconds());
        }
    }

    private static List<InUseCertificate> InUse(IReadOnlyList<TlsPolicy> policies, bool isManaged)
    {
        var all = new List<InUseCertificate>();
        foreach (TlsPolicy policy in policies)
        {
            string side = policy.Settings.Side == TlsSide.Peer ? "peer" : "client";
            all.AddRange(policy.OwnCertificates.Select(own => new InUseCertificate(side, own.Kind, own.Flag, own.Certificate)));
            if (isManaged)
                continue;
            all.AddRange(policy.Intermediates.Select(link => new InUseCertificate(side, "intermediate", link.Flag, link.Certificate)));
            all.AddRange(policy.Callers.OrderBy(static caller => caller.NotAfter).Take(MostCallers).Select(caller => new InUseCertificate(side, "caller", "", caller)));
        }
        return all;
    }

    private bool IsNear(InUseCertificate certificate) => !IsManaged && RemainingTime(certificate) < s_soon;

    private TimeSpan RemainingTime(InUseCertificate certificate) => certificate.Certificate.NotAfter.ToUniversalTime() - _clock.GetUtcNow().UtcDateTime;

    private string Describe(InUseCertificate certificate)
    {
        string flag = certificate.Flag.Length > 0 ? $" ({certificate.Flag})" : "";
        return $"{certificate.Kind} certificate \"{NameOf(certificate.Certificate)}\"{flag} {Remaining(certificate)}: {Fix(certificate)}";
    }

    private string Remaining(InUseCertificate certificate)
    {
        TimeSpan left = RemainingTime(certificate);
        string day = certificate.Certificate.NotAfter.ToUniversalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        return left < TimeSpan.Zero ? $"expired on {day}" : $"expires on {day}, in {(int)left.TotalDays} days";
    }

    private static string Fix(InUseCertificate certificate) => certificate.Kind switch
    {
        "own" when certificate.IsGenerated =>
            "etcd makes a new one when it expires; only clients that were given a copy of it need the new file",
        "own" when certificate.Certificate.Issuer == Kubeadm.Ca =>
            $"kubeadm upgrade does not renew it for this etcd; on this node, run: {Kubeadm.Renew}",
        "own" => "issue it again (etcdctl pki, cfssl) and replace the files; they are read without a restart",
        "intermediate" => "get the renewed chain from your CA, and replace the file; it is read without a restart",
        "ca" => "make a new CA, put its certificate beside the old one in the file on every member, then issue certificates from it (etcdctl pki rotate)",
        _ => "the caller needs a new certificate",
    };

    private static string NameOf(X509Certificate2 certificate) => SubjectName.FromDer(certificate.SubjectName).ToString();

    private static Shown ShownAs(InUseCertificate certificate) =>
        new(certificate.Side, certificate.Kind, NameOf(certificate.Certificate), SerialNumbers.ToDecimal(certificate.Certificate));

    private sealed record InUseCertificate(string Side, string Kind, string Flag, X509Certificate2 Certificate)
    {
        /// <summary>etcd has made it, and makes the next one.</summary>
        public bool IsGenerated => Flag.EndsWith("auto-tls", StringComparison.Ordinal);
    }

    private readonly record struct Shown(string Side, string Kind, string Subject, string Serial);
}
