using System.Security.Cryptography.X509Certificates;
using Etcd.Archive.Stores;
using Etcd.Certificates.Errors;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Pki.Cluster;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.Hosting.Health;

/// <summary>Announces everything that a member needs and that expires: in one metric, one health check, the log and
/// <c>etcd check</c>.</summary>
/// <param name="list">Called on any thread, at every scrape.</param>
internal sealed class Expiries(Func<IEnumerable<Expiry>> list, TimeProvider clock, Logger log)
{
    /// <summary>The start of a warning, which goes on with the source.</summary>
    public const string CannotUse = "cannot use the key source ";

    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(1), s_repeat = TimeSpan.FromDays(1);

    private readonly Dictionary<(string Message, string Cause), long> _loggedAt = [];

    /// <summary>Lists them for a member that need not run. It renews Vault's token, because only that shows the token's end.</summary>
    /// <remarks>Sealed keys must have been unlocked. Files that a start would reject are left out.</remarks>
    public static List<Expiry> Find(ServerOptions options, Keyring keys, CancellationToken cancellationToken)
    {
        List<Expiry> found = [.. keys.Renew(cancellationToken), .. ObjectStores.ListExpiries(options.ArchiveUrl)];
        try
        {
            if (KeeperSetup.PkiOf(options, Logger.None) is { } pki)
                return [.. found, .. OfCas(AuthorityFolder.Read(pki.CaDirectory, pki.Certificates.Files))];
            foreach (TlsSettings side in TransportPolicies.SidesWithFiles(options))
            {
                using TlsPolicy policy = TransportPolicies.LoadOne(side, Logger.None);
                found.AddRange(CertificateExpiry.List([policy]));
            }
        }
        catch (Exception failure) when (failure is BootException or PkiException or KeyException)
        {
            // The check of the files reports that.
        }
        return found;
    }

    /// <summary>Logs the warnings that the member would log about them, and about key sources that it cannot use.</summary>
    /// <remarks>Sealed keys must have been unlocked.</remarks>
    public static void Warn(ServerOptions options, Keyring keys, Logger log, CancellationToken cancellationToken)
    {
        foreach (UnusableSource source in keys.FindUnusable(cancellationToken))
            log.Warn(CannotUse + source.Location, ("cause", source.Failure.Message), ("fix", source.Failure.Fix));
        new Expiries(() => Find(options, keys, cancellationToken), TimeProvider.System, log).Log();
    }

    /// <summary>A managed member renews its own certificates, so only its CAs count. The check <c>certificates-ca</c> reports them.
    /// </summary>
    public static IEnumerable<Expiry> OfCas(ClusterAuthority? authority)
    {
        if (authority is null)
            yield break;
        using X509Certificate2 client = authority.Current.Client.ReadCertificate(), peer = authority.Current.Peer.ReadCertificate();
        yield return Of("cluster-ca", "a CA", new DateTimeOffset(new[] { client.NotAfter, peer.NotAfter }.Min()), "etcdctl pki rotate");
        if (authority.Bridge.Count > 0)
        {
            yield return Of(
                "earlier-ca", "an earlier CA", authority.Bridge.End,
                "restart the clients that have run since before the last rotation, then run: etcdctl pki retire");
        }
        if (authority.SignerOf(EtcdRole.Server).Company is { } company)
        {
            yield return Of(
                "company-certificate", "a certificate from the company's root", company.End, "etcdctl pki rotate --ca-request ca.csr");
        }

        static Expiry Of(string what, string noun, DateTimeOffset end, string fix) =>
            new(what, noun, end) { Cause = "it is in --ca-dir", Fix = fix, HasOwnCheck = true };
    }

    /// <param name="refresh">Brings the list up to date.</param>
    public void Declare(MetricRegistry registry, HealthChecks health, Func<Task> refresh)
    {
        registry.AddSampledGauges(
            "etcd_expiry_timestamp_seconds",
            "Unix time at which the first thing of a kind expires, unless it is renewed by itself.", "what",
            () => list().Where(static one => one is { IsRenewed: false, End: not null }).GroupBy(static one => one.What)
                .Select(static kind => (kind.Key, (double)kind.Min(static one => one.End!.Value.ToUnixTimeSeconds()))));
        // Always a warning: an unknown end must not block ok-to-stop, and what has expired fails the check of its own feature.
        health.Add("expiry", HealthRisk.Restart, () =>
            from one in list()
            let now = clock.GetUtcNow()
            where !one.HasOwnCheck && one.NeedsAction(now)
            select new HealthProblem(Severity.Warning, one.Summarize(now)) { Cause = one.Cause, Fix = one.Fix }, refresh);
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Log();
            await clock.DelayAligned(s_interval, cancellationToken);
        }
    }

    /// <summary>Logs each warning once a day.</summary>
    public void Log()
    {
        DateTimeOffset now = clock.GetUtcNow();
        foreach ((string, string) old in _loggedAt.Where(one => clock.GetElapsedTime(one.Value) >= s_repeat).Select(static one => one.Key))
            _loggedAt.Remove(old);
        foreach (Expiry one in list())
        {
            if (one.NeedsAction(now) && _loggedAt.TryAdd((one.Summarize(now), one.Cause), clock.GetTimestamp()))
                log.Warn($"this member {one.Summarize(now)}", ("cause", one.Cause), ("fix", one.Fix));
            else if (!one.NeedsAction(now) && one.Caveat is { } caveat && _loggedAt.TryAdd((caveat, ""), clock.GetTimestamp()))
                log.Warn(caveat, ("fix", one.Fix));
        }
    }
}
