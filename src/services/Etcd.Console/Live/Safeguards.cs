using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Verdict = (Etcd.Console.Live.SafeguardState State, string Seen);

namespace Etcd.Console.Live;

/// <summary>Judges the safeguards that the overview shows.</summary>
internal static class Safeguards
{
    private const string PlainFiles = "etcd_encryption_plain_files";

    /// <summary>Judges authentication by the cluster's switch, which is replicated and so needs no report from each member.</summary>
    public static Safeguard Authentication(ClusterFacts facts, bool isEnabled)
    {
        MemberFacts[] open = [.. facts.Answering.Where(static member => member.Metrics.Sum("etcd_server_v2_keys_open") > 0)];
        (SafeguardState state, string seen) =
            !isEnabled ? (SafeguardState.Off, "every client that can connect may read and change all keys")
            : open.Length > 0 ? (SafeguardState.Warning, $"it is on, but the v2 keys are open to every client of {Names(open)}")
            : (SafeguardState.Ok, "a client needs a user with a permission to read or change keys");
        return new("authentication", state, seen);
    }

    /// <summary>Judges backup, encryption and certificates. The lack of a finding is not enough for "ok": every member must have shown
    /// evidence.</summary>
    public static Safeguard[] Of(ClusterFacts facts, IReadOnlyList<Finding> findings)
    {
        MemberFacts[] seen = [.. facts.Answering.Where(static member => member.ReportsHealth)];
        MemberFacts[] unseen = [.. facts.Members.Except(seen)];
        return
        [
            Judge("backup", () => Backup(seen), "archive"),
            Judge("encryption", () => Encryption(seen), "encryption"),
            Judge("certificates", () => Certificates(seen, facts.AskedAt), "certificates", "tls"),
        ];

        Safeguard Judge(string name, Func<Verdict> look, params string[] checks)
        {
            if (findings.Where(finding => checks.Contains(finding.Check)).MaxBy(static finding => finding.Severity) is { } worst)
                return new(name, worst.Severity == Severity.Error ? SafeguardState.Error : SafeguardState.Warning, worst.Message);
            if (seen.Length == 0)
                return new(name, SafeguardState.Unknown, "no member reports on it");
            (SafeguardState state, string text) = look();
            return unseen.Length == 0 || state > SafeguardState.Unknown
                ? new(name, state, text)
                : new(name, SafeguardState.Unknown, $"no report from {Names(unseen)}. On {Names(seen)}: {text}");
        }
    }

    private static Verdict Backup(MemberFacts[] members)
    {
        if (members.All(static member => member.Metrics.All("etcd_archive_info").Count == 0))
            return (SafeguardState.Off, "no --archive-url is set; snapshots that you take are not seen here");
        if (Latest(members, "etcd_archive_newest_recoverable_timestamp_seconds") is not { } newest)
            return (SafeguardState.Warning, "nothing can be restored yet");
        return Latest(members, "etcd_archive_last_passed_proof_timestamp_seconds") is { } proof
            ? (SafeguardState.Ok, $"archived up to {newest:u}; a restore was last proven for {proof:u}")
            : (SafeguardState.Unknown, $"archived up to {newest:u}, but no restore has been proven");
    }

    private static Verdict Encryption(MemberFacts[] members)
    {
        MemberFacts[] without = [.. members.Where(static member => member.Metrics.All(PlainFiles).Count == 0)];
        MemberFacts[] readable = [.. members.Where(static member => member.Metrics.Sum(PlainFiles) > 0)];
        return without.Length == members.Length ? (SafeguardState.Off, "no --encryption-key is set")
            : without.Length > 0 ? (SafeguardState.Warning, $"no --encryption-key is set on {Names(without)}")
            : readable.Length > 0 ? (SafeguardState.Warning, $"some files may still hold readable data on {Names(readable)}")
            : (SafeguardState.Ok, "the data files are encrypted");
    }

    private static Verdict Certificates(MemberFacts[] members, DateTimeOffset now)
    {
        if (!members.SelectMany(UrlsOf).Any(UsesTls))
            return (SafeguardState.Off, "no advertised URL uses TLS");
        if (members.SelectMany(UrlsOf).FirstOrDefault(static url => !UsesTls(url)) is { } plain)
            return (SafeguardState.Warning, $"the URL {plain} does not use TLS");
        if (members.Where(static member => !OwnAndCas(member).Any()).ToArray() is [_, ..] silent)
            return (SafeguardState.Unknown, $"no certificate is listed by {Names(silent)}");
        DateTimeOffset end = members.SelectMany(OwnAndCas).Min(static certificate => certificate.NotAfter);
        bool renew = members.All(static member => member.Metrics.All("etcd_pki_renewal_failing").Count > 0);
        return end <= now
            ? (SafeguardState.Error, $"the certificate of a member or a CA expired at {end:u}")
            : (SafeguardState.Ok, $"those of members and CAs last until {end:u} or longer{(renew ? "; members renew their own" : "")}");
    }

    /// <summary>A member knows only the callers that it has met, and not what they have renewed since.</summary>
    private static IEnumerable<CertificateFacts> OwnAndCas(MemberFacts member) =>
        member.Certificates.Where(static certificate => !certificate.Use.EndsWith(" caller", StringComparison.Ordinal));

    private static IEnumerable<string> UrlsOf(MemberFacts member) => member.ClientUrls.Concat(member.PeerUrls);

    private static bool UsesTls(string url) => url.Split(':')[0] is "https" or "unixs";

    private static DateTimeOffset? Latest(MemberFacts[] members, string metric) =>
        members.Max(member => member.Metrics.Sum(metric)) is > 0 and var seconds && seconds < DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? DateTimeOffset.FromUnixTimeSeconds((long)seconds)
            : null;

    private static string Names(MemberFacts[] members) => string.Join(", ", members.Select(static member => member.Title));
}
