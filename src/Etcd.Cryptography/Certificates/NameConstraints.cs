using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.GoText;

namespace Etcd.Cryptography.Certificates;

/// <summary>Which names an authority may vouch for (RFC 5280 §4.2.1.10): DNS names, addresses, mailboxes and the hosts of URIs.</summary>
public sealed class NameConstraints
{
    public const string Oid = "2.5.29.30";

    /// <summary>Go's limit, so that no certificate can keep the verifier busy.</summary>
    private const int MostComparisons = 250_000;

    private static readonly Asn1Tag s_permitted = new(TagClass.ContextSpecific, 0, isConstructed: true);
    private static readonly Asn1Tag s_excluded = new(TagClass.ContextSpecific, 1, isConstructed: true);

    private readonly List<AlternativeName> _permitted = [], _excluded = [];

    private NameConstraints()
    {
    }

    /// <summary>It also constrains names of a kind that Go does not look at.</summary>
    internal bool HasUnknownKind { get; private set; }

    /// <summary>It permits only certain subjects. Go's clients cannot check that, and others do.</summary>
    public bool LimitsSubjects { get; private set; }

    /// <summary>A constraint has a minimum or a maximum, which Go ignores and others reject.</summary>
    public bool HasDistance { get; private set; }

    /// <summary>A network is all of IPv6, or has bits outside its mask. Java fails on both.</summary>
    public bool HasIrregularNetwork => _permitted.Concat(_excluded).Any(static constraint =>
        constraint is { Kind: AlternativeName.Address, Value: var network } && network.ToArray() is var bytes
        && ((bytes.Length == 32 && !bytes.AsSpan(16).ContainsAnyExcept((byte)0))
            || bytes[..(bytes.Length / 2)].Where((part, at) => (part & ~bytes[(bytes.Length / 2) + at]) != 0).Any()));

    /// <returns>Null if a CA has none, or ones that the verifier rejects.</returns>
    public static NameConstraints? Of(X509Certificate2 ca)
    {
        try
        {
            return ca.Extensions[Oid] is { } own ? Read(new AsnReader(own.RawData, AsnEncodingRules.DER).ReadSequence()) : null;
        }
        catch (Exception malformed) when (malformed is AsnContentException or RefusedCertificateException)
        {
            return null;
        }
    }

    /// <exception cref="RefusedCertificateException">Go refuses it.</exception>
    internal static NameConstraints Read(AsnReader contents)
    {
        var constraints = new NameConstraints();
        foreach ((Asn1Tag tag, List<AlternativeName> list) in (ReadOnlySpan<(Asn1Tag, List<AlternativeName>)>)[(s_permitted, constraints._permitted), (s_excluded, constraints._excluded)])
        {
            if (contents.HasData && contents.PeekTag().HasSameClassAndValue(tag))
                constraints.ReadTrees(contents.ReadSequence(tag), list);
        }
        return constraints._permitted.Count + constraints._excluded.Count > 0 || constraints.HasUnknownKind
            ? constraints
            : throw RefusedCertificateException.Malformed("empty name constraints extension");
    }

    /// <summary>Looks at every name of a certificate below the authority.</summary>
    /// <exception cref="RefusedCertificateException">A name is excluded or not permitted.</exception>
    internal void Check(IReadOnlyList<AlternativeName> names)
    {
        if ((long)names.Count * (_permitted.Count + _excluded.Count) > MostComparisons)
            throw new RefusedCertificateException(CertificateRule.Constraint, "x509: too many constraints");
        foreach (AlternativeName name in names)
        {
            if (Word(name.Kind) is not { } word)
                continue;
            string text = name.Kind == AlternativeName.Address ? name.ToAddress().ToString() : name.Text;
            string[] labels = name.Kind == AlternativeName.Address ? [] : LabelsOf(name);
            foreach (AlternativeName excluded in _excluded.Where(constraint => constraint.Kind == name.Kind))
            {
                if (Covers(excluded, name, labels, isExcluded: true))
                    throw NotAuthorized($"{word} {GoQuote.Of(text)} is excluded by constraint {GoQuote.Of(Describe(excluded))}");
            }
            AlternativeName[] permitted = [.. _permitted.Where(constraint => constraint.Kind == name.Kind)];
            if (permitted.Length > 0 && !permitted.Any(constraint => Covers(constraint, name, labels, isExcluded: false)))
                throw NotAuthorized($"{word} {GoQuote.Of(text)} is not permitted by any constraint");
        }
    }

    private void ReadTrees(AsnReader trees, List<AlternativeName> list)
    {
        while (trees.HasData)
        {
            AsnReader tree = trees.ReadSequence();
            int kind = tree.PeekTag().TagValue;
            ReadOnlyMemory<byte> encoded = tree.ReadEncodedValue();
            AsnDecoder.ReadEncodedValue(encoded.Span, AsnEncodingRules.DER, out int offset, out int length, out _);
            var constraint = new AlternativeName(kind, encoded.Slice(offset, length));
            // An empty subject permits all.
            LimitsSubjects |= kind == AlternativeName.Subject && list == _permitted && constraint.Value.Span is not [_, 0];
            HasDistance |= tree.HasData;
            if (Word(kind) is null)
                HasUnknownKind = true;
            else if (!IsWellFormed(constraint))
                throw RefusedCertificateException.Malformed("invalid NameConstraints extension");
            else
                list.Add(constraint);
        }
    }

    private static bool IsWellFormed(AlternativeName constraint)
    {
        ReadOnlySpan<byte> value = constraint.Value.Span;
        if (constraint.Kind == AlternativeName.Address)
            return value.Length is 8 or 32 && IsPrefixMask(value[(value.Length / 2)..]);
        string text = constraint.Text;
        if (!Ascii.IsValid(value) || (constraint.Kind == AlternativeName.Uri && HostNames.TryParseAddress(text, out _)))
            return false;
        return constraint.Kind == AlternativeName.Mail && text.Contains('@', StringComparison.Ordinal)
            ? NameSyntax.ReadMailbox(text) is not null
            : NameSyntax.Labels(text is ['.', _, ..] ? text[1..] : text) is not null;
    }

    private static bool IsPrefixMask(ReadOnlySpan<byte> mask) => mask.TrimStart(byte.MaxValue).TrimEnd(byte.MinValue) switch
    {
        [] => true,
        [var last] => int.IsPow2(256 - last),
        _ => false,
    };

    /// <summary>The labels of a name's domain. Under any constraint, Go rejects a name that it cannot read, whatever its kind.</summary>
    private static string[] LabelsOf(AlternativeName name)
    {
        string? domain = name.Kind switch
        {
            AlternativeName.Uri => HostOf(name.Text),
            AlternativeName.Mail => NameSyntax.ReadMailbox(name.Text)?.Domain,
            _ => name.Text,
        };
        return (domain is null ? null : NameSyntax.Labels(domain)) ?? throw new RefusedCertificateException(
            CertificateRule.Constraint,
            $"x509: cannot parse {(name.Kind == AlternativeName.Mail ? "rfc822Name" : "dnsName")} {GoQuote.Of(name.Text)}");
    }

    private static bool Covers(AlternativeName constraint, AlternativeName name, string[] labels, bool isExcluded)
    {
        if (name.Kind == AlternativeName.Address)
            return CoversAddress(constraint.Value.Span, name.Value.Span);
        return name.Kind == AlternativeName.Mail && NameSyntax.ReadMailbox(constraint.Text) is var (localPart, domain)
            ? localPart == NameSyntax.ReadMailbox(name.Text)?.LocalPart
                && domain.Equals(string.Join('.', labels), StringComparison.OrdinalIgnoreCase)
            : CoversDomain(constraint.Text, labels, isExcluded);
    }

    private static string HostOf(string uri) => NameSyntax.HostOf(uri) switch
    {
        null or "" => throw NotAuthorized($"URI with empty host ({GoQuote.Of(uri)}) cannot be matched against constraints"),
        var host when host[0] == '[' || HostNames.TryParseAddress(host, out _) =>
            throw NotAuthorized($"URI with IP ({GoQuote.Of(uri)}) cannot be matched against constraints"),
        var host => host,
    };

    /// <param name="constraint">Address and mask, of one length.</param>
    private static bool CoversAddress(ReadOnlySpan<byte> constraint, ReadOnlySpan<byte> address)
    {
        if (constraint.Length != address.Length * 2)
            return false;
        for (int i = 0; i < address.Length; i++)
        {
            byte mask = constraint[address.Length + i];
            if ((address[i] & mask) != (constraint[i] & mask))
                return false;
        }
        return true;
    }

    /// <summary>A domain covers itself and everything below it; with a leading dot only what is below.</summary>
    private static bool CoversDomain(string constraint, string[] labels, bool isExcluded)
    {
        if (constraint.Length == 0)
            return true;
        bool isBelowOnly = constraint[0] == '.';
        string[] wanted = NameSyntax.Labels(isBelowOnly ? constraint[1..] : constraint) ?? [];
        if (labels.Length < wanted.Length || (isBelowOnly && labels.Length == wanted.Length))
            return false;
        // A wildcard stands for any first label, so it may stand for an excluded one.
        bool matchesFirst = isExcluded && labels[0] == "*" && labels.Length == wanted.Length && wanted.Length > 1;
        return labels[^wanted.Length..].Skip(matchesFirst ? 1 : 0).SequenceEqual(wanted.Skip(matchesFirst ? 1 : 0), StringComparer.OrdinalIgnoreCase);
    }

    private static string? Word(int kind) => kind switch
    {
        AlternativeName.Dns => "DNS name",
        AlternativeName.Address => "IP address",
        AlternativeName.Mail => "email address",
        AlternativeName.Uri => "URI",
        _ => null,
    };

    private static string Describe(AlternativeName constraint)
    {
        if (constraint.Kind != AlternativeName.Address)
            return constraint.Text;
        ReadOnlySpan<byte> value = constraint.Value.Span;
        int ones = 0;
        foreach (byte part in value[(value.Length / 2)..])
            ones += System.Numerics.BitOperations.PopCount(part);
        return $"{new IPAddress(value[..(value.Length / 2)])}/{ones}";
    }

    private static RefusedCertificateException NotAuthorized(string detail) =>
        new(CertificateRule.Constraint, "x509: a root or intermediate certificate is not authorized to sign for this name: " + detail);
}
