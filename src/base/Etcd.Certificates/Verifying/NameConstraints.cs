using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Foundation.GoText;

namespace Etcd.Certificates.Verifying;

/// <summary>Which names an authority may vouch for (RFC 5280 §4.2.1.10): DNS names, addresses, mailboxes and the hosts of URIs.</summary>
public sealed class NameConstraints
{
    public const string Oid = "2.5.29.30";

    /// <summary>The limit of Go before 1.26, so that no certificate can keep the verifier busy.</summary>
    private const int MostComparisons = 250_000;

    private readonly List<TextConstraint> _permitted = [], _excluded = [];
    private readonly List<NetworkConstraint> _permittedNetworks = [], _excludedNetworks = [];

    private NameConstraints()
    {
    }

    /// <summary>It permits only certain subjects. Go's clients cannot check that, and others do.</summary>
    public bool LimitsSubjects { get; private set; }

    /// <summary>A constraint has a minimum or a maximum, which Go ignores and others reject.</summary>
    public bool HasDistance { get; private set; }

    /// <summary>A network is all of IPv6, or has bits outside its mask. Java fails on both.</summary>
    public bool HasIrregularNetwork => _permittedNetworks.Concat(_excludedNetworks).Any(static network => network.IsIrregular);

    /// <summary>It also constrains names of a kind that Go does not look at.</summary>
    internal bool HasUnknownKind { get; private set; }

    private int Count => _permitted.Count + _excluded.Count + _permittedNetworks.Count + _excludedNetworks.Count;

    /// <returns>Null if a CA has none, or the verifier cannot read its certificate.</returns>
    public static NameConstraints? Of(X509Certificate2 ca) => CertificateFields.Of(ca)?.Extensions.NameConstraints;

    /// <exception cref="RefusedCertificateException">Go refuses it.</exception>
    internal static NameConstraints Read(ReadOnlyMemory<byte> value)
    {
        const int Permitted = DerReader.ConstructedField, Excluded = DerReader.ConstructedField + 1;
        var constraints = new NameConstraints();
        var all = new DerReader(value, "invalid NameConstraints extension");
        DerReader fields = all.Open();
        if (fields.Has(Permitted))
            constraints.ReadTrees(fields.Open(Permitted), isPermitted: true);
        if (fields.Has(Excluded))
            constraints.ReadTrees(fields.Open(Excluded), isPermitted: false);
        // Whatever is left would be a constraint that nobody applies.
        fields.RequireEnd();
        all.RequireEnd();
        constraints._permittedNetworks.Sort(NetworkConstraint.Compare);
        return constraints.Count > 0 || constraints.HasUnknownKind
            ? constraints
            : throw RefusedCertificateException.Malformed("empty name constraints extension");
    }

    /// <summary>Looks at every name of a certificate below the authority.</summary>
    /// <returns>Go's text if a name is excluded, not permitted, or cannot be compared; else null.</returns>
    internal string? Problem(IReadOnlyList<AlternativeName> names)
    {
        if ((long)names.Count * Count > MostComparisons)
            return "x509: too many constraints";
        return names.Select(Problem).FirstOrDefault(static problem => problem is not null) is { } detail
            ? "x509: a root or intermediate certificate is not authorized to sign for this name: " + detail
            : null;
    }

    private void ReadTrees(DerReader trees, bool isPermitted)
    {
        while (trees.HasData)
        {
            DerReader tree = trees.Open();
            ReadOnlySpan<byte> value = tree.ReadAny(out byte tag).Span;
            // An empty subject permits all.
            LimitsSubjects |= tag == DerReader.ConstructedField + AlternativeName.Subject && isPermitted && value is not [_, 0];
            HasDistance |= tree.HasData;
            switch (tag - DerReader.Field)
            {
                case AlternativeName.Address:
                    NetworkConstraint? network = NetworkConstraint.Read(value);
                    tree.Require(network is not null);
                    (isPermitted ? _permittedNetworks : _excludedNetworks).Add(network!);
                    break;
                case (AlternativeName.Dns or AlternativeName.Mail or AlternativeName.Uri) and var kind:
                    var constraint = new TextConstraint(kind, Encoding.Latin1.GetString(value));
                    tree.Require(Ascii.IsValid(value) && constraint.IsWellFormed);
                    (isPermitted ? _permitted : _excluded).Add(constraint);
                    break;
                default:
                    HasUnknownKind = true;
                    break;
            }
        }
    }

    /// <summary>Under any constraint, Go rejects a name that it cannot read, whatever its kind.</summary>
    private string? Problem(AlternativeName name) => name.Kind switch
    {
        AlternativeName.Address => AddressProblem(name),
        AlternativeName.Dns => NameSyntax.IsDomain(name.Text)
            ? TextProblem("DNS name", name, localPart: null, name.Text)
            : $"cannot parse dnsName {GoQuote.Of(name.Text)}",
        AlternativeName.Mail => NameSyntax.ReadMailbox(name.Text) is var (localPart, domain)
            ? TextProblem("email address", name, localPart, domain)
            : $"cannot parse rfc822Name {GoQuote.Of(name.Text)}",
        AlternativeName.Uri => UriProblem(name),
        _ => null,
    };

    private string? AddressProblem(AlternativeName name) => Verdict(
        "IP address", name.ToAddress().ToString(), _excludedNetworks.Find(network => network.Excludes(name.Value.Span))?.ToString(),
        _permittedNetworks.Count == 0 || NetworkConstraint.IsPermitted(name.Value.Span, _permittedNetworks));

    private string? UriProblem(AlternativeName name)
    {
        string hostAndPort = NameSyntax.HostOf(name.Text) ?? "";
        if (hostAndPort.Length == 0)
            return $"URI with empty host ({GoQuote.Of(name.Text)}) cannot be matched against constraints";
        string[] parts = hostAndPort.Split(':');
        if (hostAndPort[0] == '[' || HostNames.TryParseAddress(parts[0], out _))
            return $"URI with IP ({GoQuote.Of(name.Text)}) cannot be matched against constraints";
        return NameSyntax.IsDomain(parts[0])
            && (parts.Length == 1 || (parts.Length == 2 && !parts[0].Contains(']', StringComparison.Ordinal)))
            ? TextProblem("URI", name, localPart: null, parts[0])
            : $"cannot parse URI host {GoQuote.Of(hostAndPort)}";
    }

    private string? TextProblem(string word, AlternativeName name, string? localPart, string domain) => Verdict(
        word, name.Text,
        _excluded.Find(one => one.Kind == name.Kind && (one.Covers(localPart, domain) || one.MayBeMeantBy(domain)))?.Text,
        !_permitted.Exists(one => one.Kind == name.Kind)
            || _permitted.Exists(one => one.Kind == name.Kind && one.Covers(localPart, domain)));

    private static string? Verdict(string word, string name, string? excludedBy, bool isPermitted) =>
        excludedBy is not null ? $"{word} {GoQuote.Of(name)} is excluded by constraint {GoQuote.Of(excludedBy)}"
        : isPermitted ? null
        : $"{word} {GoQuote.Of(name)} is not permitted by any constraint";

    /// <summary>A domain, or one mailbox.</summary>
    private sealed record TextConstraint(int Kind, string Text)
    {
        private readonly (string LocalPart, string Domain)? _mailbox = Kind == AlternativeName.Mail ? NameSyntax.ReadMailbox(Text) : null;

        public bool IsWellFormed => Kind == AlternativeName.Mail && Text.Contains('@', StringComparison.Ordinal)
            ? _mailbox is not null
            : NameSyntax.IsDomain(Text is ['.', _, ..] ? Text[1..] : Text)
                && !(Kind == AlternativeName.Uri && HostNames.TryParseAddress(Text, out _));

        /// <summary>A domain covers itself and everything below it; with a leading dot only what is below.</summary>
        public bool Covers(string? localPart, string domain) => _mailbox is { } mailbox
            ? mailbox.LocalPart == localPart && Ascii.EqualsIgnoreCase(mailbox.Domain, domain)
            : domain.EndsWith(Text, StringComparison.OrdinalIgnoreCase)
                && (Text is "" or ['.', ..] || domain.Length == Text.Length || domain[^(Text.Length + 1)] == '.');

        /// <summary>A wildcard stands for any first label, so it may stand for that of this domain.</summary>
        public bool MayBeMeantBy(string domain) => _mailbox is null && domain.StartsWith('*')
            && domain.IndexOf('.', StringComparison.Ordinal) is >= 0 and var wanted
            && Text.IndexOf('.', StringComparison.Ordinal) is >= 0 and var own
            && Ascii.EqualsIgnoreCase(domain.AsSpan(wanted), Text.AsSpan(own));
    }
}
