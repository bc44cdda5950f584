using System.Text;
using System.Text.RegularExpressions;
using Certificates.Generating;
using Certificates.Probing;
using Certificates.Roles;

namespace Certificates;

/// <summary>The differences that are known.</summary>
internal static partial class ListedDifferences
{
    /// <summary>The row for the layouts that Go gets in their usual form.</summary>
    private const string Layouts = "a byte order mark, UTF-16, or text before a revocation list";

    private const string Times = "a time without seconds", Excluded = "an excluded network", Unreadable = "what no common tool writes";

    /// <summary>Each is a row of docs/compat/security.md. None counts if we admit a caller whom Go rejects.</summary>
    private static readonly (string Row, Func<Outcome, bool> Covers)[] s_rows =
    [
        (Times, static o => !o.Ours.Works && o.SetUp.Has("time: no seconds", "time: a time zone")),
        ("on the curve P-224", static o => !o.Ours.Works && o.SetUp.Has("leaf key: P224")),
        ("without the key usage `digitalSignature`", static o => !o.Ours.Works && o.Role is StartRole or DiallerRole
            && o.SetUp.ToPlan() is { IsTls12: true, Leaf.Key.IsRsa: false }
            && o.SetUp.Has("leaf key usage: key", "leaf key usage: no ", "leaf key usage: nonRepudiation")),
        ("a certificate is replaced by a broken one", static o => !o.Ours.Works && o.Role is ReloadRole or PeerDiallerRole
            && (o.SetUp.Has(Unfit(o.Role)) || HasDamagedBlock(o))),
        ("a damaged certificate after the first", static o => o.Role is not ListenerRole && !o.Go.Works && HasDamagedBlock(o)),
        ("an own certificate or a CA that Go cannot read", static o => o.Role is StartRole or ReloadRole && !o.Go.Works
            && o.SetUp.Variations.Any(static one => one.SpoilsCertificate)),
        ("bytes after a certificate", static o =>
            !o.Go.Works && o.SetUp.Has("blocks: bytes after the last", "ca file blocks: OpenSSL's trust")),
        ("or after an RSA key", static o => !o.Go.Works && o.SetUp.Has("key file blocks: bytes after the key")),
        ("an own RSA key below 1024 bits", static o => o.Role is StartRole or ReloadRole && !o.Go.Works && o.SetUp.Has("leaf key: Rsa512")),
        ("a CA file also has a key", static o => !o.Go.Works && o.SetUp.Has("ca file blocks: the key", "ca file blocks: DH parameters")),
        ("indented PEM", static o => o.Role is EtcdctlRole or EtcdctlV2Role && !o.Go.Works
            && o.SetUp.Has("text: indented", "text: spaces for line breaks", "text: no line break between blocks")),
        ("a bucket's certificate has no DNS name", static o => o.Role is BucketRole && o.Ours.Works
            && o.SetUp.Has("leaf subject: a host name") && !o.SetUp.Has("another domain", "no DNS names")),
        (Excluded, static o => !o.Ours.Works && o.SetUp.Has("mapped to IPv6") && o.SetUp.Has("name constraints: no addresses")),
    ];

    /// <summary>We follow the newest Go. Before these versions, its verdict was another.</summary>
    private static readonly (Version Since, Func<Outcome, bool> Covers)[] s_changedInGo =
    [
        (new(1, 25), static o => o.SetUp.Has("basic constraints: path length -1", "Latin-1 in a T61String", "UTF-8 in a T61String")),
        (new(1, 25), static o => o.SetUp.Has("BMPString with surrogates")),
        (new(1, 26), static o => o.SetUp.Has("names: a wildcard", "names: wildcards") && o.SetUp.Has("name constraints: not one host")),
        (new(1, 26), static o => o.SetUp.Has("mapped to IPv6") && o.SetUp.Has("not IPv6", "the network and IPv6")),
    ];

    /// <summary>Texts that docs/compat/security.md must have.</summary>
    public static IEnumerable<string> Rows => s_rows.Select(static one => one.Row).Append(Layouts).Append(Unreadable);

    /// <returns>Null if the verdicts are equal, or if nothing explains the difference.</returns>
    public static string? Find(Outcome outcome)
    {
        if (!outcome.Differs)
            return null;
        if (s_changedInGo.FirstOrDefault(one => Maker.Theirs[0].GoVersion < one.Since && one.Covers(outcome)).Since is { } since)
            return $"changed in Go {since}";
        return outcome.AdmitsMore ? null : s_rows.FirstOrDefault(one => one.Covers(outcome)).Row;
    }

    /// <summary>Finds the row for a changed chain that we reject and the newest Go accepts.</summary>
    /// <param name="isMember">A member has judged it, so OpenSSL has read it first.</param>
    public static string? FindStricter(Material material, string error, bool isMember)
    {
        byte[][] all = [.. material.Sent.Concat(material.Trusted).Select(static one => one.Bytes)];
        if (all.Any(static der => OddTime().IsMatch(Encoding.Latin1.GetString(der))))
            return Times;
        if (error.Contains("IP address", StringComparison.Ordinal) && error.Contains("is excluded", StringComparison.Ordinal))
            return Excluded;
        if (isMember && material.Key.Kind == KeyKind.P224)
            return "on the curve P-224";
        // Go's client cannot sign for a key that was changed.
        if (isMember && material.Sent[0].Bytes.AsSpan().IndexOf(material.Key.PublicBits()) < 0)
            return "the caller lacks the key";
        return isMember && !all.All(OpenSsl.Reads) ? Unreadable : null;
    }

    /// <summary>A time without seconds, with a time zone, or in the year 0, after its tag and length.</summary>
    [GeneratedRegex(@"\x17\x0B\d{10}Z|[\x17\x18][\x0F-\x13]\d{10,14}[+-]\d{4}|\x18\x0F0000", RegexOptions.None, 10_000)]
    private static partial Regex OddTime();

    private static string[] Unfit(Role role) =>
    [
        "leaf time: expired", "leaf extended usage: codeSigning", "leaf extended usage: server gated", "leaf extended usage: clientAuth",
        .. role is PeerDiallerRole ? ["leaf extended usage: serverAuth"] : (string[])[],
    ];

    /// <summary>Neither Go nor .NET reads these.</summary>
    private static bool HasDamagedBlock(Outcome outcome) =>
        outcome.SetUp.Has("cert file blocks: a block that is not", "time: a fraction", "where the issuer is, as text");
}
