using System.Text;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.GoText;

namespace Etcd.Certificates.Reading;

/// <summary>What the extensions of a certificate say, read by Go's rules.</summary>
/// <remarks>Compat: Go ignores what follows the fields that it knows, except in name constraints.</remarks>
public sealed class CertificateExtensions
{
    private const string AuthorityAccess = "1.3.6.1.5.5.7.1.1", Ocsp = "1.3.6.1.5.5.7.48.1", Issuers = "1.3.6.1.5.5.7.48.2";
    private const int Uri = DerReader.Field + AlternativeName.Uri;

    private readonly List<(string Method, string Url)> _access = [];

    private CertificateExtensions()
    {
    }

    /// <summary>Null without a basicConstraints extension.</summary>
    public bool? IsAuthority { get; private set; }

    /// <summary>False if the key may not sign certificates; true without a keyUsage extension.</summary>
    public bool AllowsSigning { get; private set; } = true;

    public ReadOnlyMemory<byte> SubjectKeyId { get; private set; }

    public ReadOnlyMemory<byte> AuthorityKeyId { get; private set; }

    /// <summary>Object identifiers; none at all means every usage.</summary>
    public IReadOnlyList<string> Usages { get; private set; } = [];

    public IEnumerable<string> OcspUrls => UrlsFor(Ocsp);

    /// <summary>Where the issuer's certificate is published.</summary>
    public IEnumerable<string> IssuerUrls => UrlsFor(Issuers);

    internal static CertificateExtensions None { get; } = new();

    /// <summary>How many intermediates may follow; -1 for any number.</summary>
    internal long PathLength { get; private set; } = -1;

    /// <summary>There is a keyUsage extension without digitalSignature. Go does not look at that, but OpenSSL does.</summary>
    internal bool LacksDigitalSignature { get; private set; }

    /// <summary>Null without the extension.</summary>
    internal IReadOnlyList<AlternativeName>? AlternativeNames { get; private set; }

    internal ReadOnlyMemory<byte> AlternativeNamesDer { get; private set; }

    internal NameConstraints? NameConstraints { get; private set; }

    internal PolicyRules Policies { get; } = new();

    /// <summary>There is a critical extension that this verifier does not know.</summary>
    internal bool HasUnknownCritical { get; private set; }

    /// <param name="usage">The object identifier of an extended key usage.</param>
    public bool Allows(string usage) => Usages.Count == 0 || Usages.Contains(usage) || Usages.Contains(KeyUsages.Any);

    /// <exception cref="RefusedCertificateException">An extension is there twice, or Go refuses its contents.</exception>
    internal static CertificateExtensions Read(DerReader list)
    {
        var extensions = new CertificateExtensions();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (list.HasData)
        {
            DerReader extension = list.Open();
            string type = extension.ReadOid();
            bool isCritical = extension.ReadOptionalBoolean();
            if (!seen.Add(type))
                throw RefusedCertificateException.Malformed($"certificate contains duplicate extension with OID \"{type}\"");
            extensions.HasUnknownCritical |= !extensions.TryTake(type, extension.Read(DerReader.OctetString), isCritical) && isCritical;
        }
        return extensions;
    }

    /// <returns>False if the extension is unknown, or has something that this verifier does not apply.</returns>
    private bool TryTake(string type, ReadOnlyMemory<byte> value, bool isCritical)
    {
        switch (type)
        {
            case "2.5.29.14":
                RefuseCritical(isCritical, "subject key identifier");
                SubjectKeyId = new DerReader(value, "invalid subject key identifier").Read(DerReader.OctetString);
                return true;
            case "2.5.29.15":
                ReadKeyUsage(new DerReader(value, "invalid key usage").ReadBits(out _).Span);
                return true;
            case AlternativeName.Oid:
                return TryTakeNames(value);
            case "2.5.29.19":
                ReadBasicConstraints(new DerReader(value, "invalid basic constraints").Open());
                return true;
            case NameConstraints.Oid:
                NameConstraints = NameConstraints.Read(value);
                return !NameConstraints.HasUnknownKind;
            case "2.5.29.31":
                CheckDistributionPoints(new DerReader(value, "invalid CRL distribution point").Open());
                return true;
            case "2.5.29.32":
                Policies.ReadPolicies(new DerReader(value, "invalid certificate policies").Open());
                return true;
            case "2.5.29.33":
                Policies.ReadMappings(new DerReader(value, "invalid policy mappings extension").Open());
                return true;
            case "2.5.29.35":
                RefuseCritical(isCritical, "authority key identifier");
                DerReader identifier = new DerReader(value, "invalid authority key identifier").Open();
                AuthorityKeyId = identifier.Has(DerReader.Field) ? identifier.Read(DerReader.Field) : default;
                return true;
            case "2.5.29.36":
                Policies.ReadConstraints(new DerReader(value, "invalid policy constraints extension").Open());
                return true;
            case "2.5.29.37":
                Usages = ReadUsages(new DerReader(value, "invalid extended key usages").Open());
                return true;
            case "2.5.29.54":
                Policies.ReadInhibitAny(new DerReader(value, "invalid inhibit any policy extension"));
                return true;
            case AuthorityAccess:
                RefuseCritical(isCritical, "authority info access");
                ReadAccess(new DerReader(value, "invalid authority info access").Open());
                return true;
            default:
                return false;
        }
    }

    private bool TryTakeNames(ReadOnlyMemory<byte> value)
    {
        (AlternativeNames, AlternativeNamesDer) = (AlternativeName.ReadAll(value), value);
        foreach (AlternativeName name in AlternativeNames)
        {
            if (name.Kind == AlternativeName.Uri && NameSyntax.HostOf(name.Text) is null)
                throw RefusedCertificateException.Malformed($"cannot parse URI {GoQuote.Of(name.Text)}");
        }
        return AlternativeNames.Any(static name =>
            name.Kind is AlternativeName.Mail or AlternativeName.Dns or AlternativeName.Uri or AlternativeName.Address);
    }

    /// <summary>There are nine usages. None of them counts as no extension, as in Go.</summary>
    private void ReadKeyUsage(ReadOnlySpan<byte> bits)
    {
        const int DigitalSignature = 0x80, KeyCertSign = 0x04;
        int first = bits.IsEmpty ? 0 : bits[0];
        AllowsSigning = (first & KeyCertSign) != 0 || (first == 0 && bits is not [_, >= 0x80, ..]);
        LacksDigitalSignature = (first & DigitalSignature) == 0;
    }

    private void ReadBasicConstraints(DerReader fields)
    {
        IsAuthority = fields.ReadOptionalBoolean();
        if (!fields.Has(DerReader.Integer))
            return;
        PathLength = fields.ReadInt64();
        fields.Require(PathLength >= 0);
    }

    /// <summary>Go takes any bytes as a URL here, and so do we.</summary>
    private void ReadAccess(DerReader list)
    {
        while (list.HasData)
        {
            DerReader access = list.Open();
            string method = access.ReadOid();
            if (access.Has(Uri))
                _access.Add((method, Encoding.UTF8.GetString(access.Read(Uri).Span)));
        }
    }

    private IEnumerable<string> UrlsFor(string method) => _access.Where(one => one.Method == method).Select(static one => one.Url);

    /// <summary>Nothing is fetched from them, but Go reads a certificate only if each point has a full name or none.</summary>
    private static void CheckDistributionPoints(DerReader list)
    {
        while (list.HasData)
        {
            DerReader point = list.Open();
            if (!point.Has(DerReader.ConstructedField))
                continue;
            DerReader names = point.Open(DerReader.ConstructedField).Open(DerReader.ConstructedField);
            while (names.Has(Uri))
                names.Read(Uri);
        }
    }

    private static void RefuseCritical(bool isCritical, string what)
    {
        if (isCritical)
            throw RefusedCertificateException.Malformed($"{what} incorrectly marked critical");
    }

    private static List<string> ReadUsages(DerReader list)
    {
        var usages = new List<string>();
        while (list.HasData)
            usages.Add(list.ReadOid());
        return usages;
    }
}
