using System.Formats.Asn1;
using Etcd.GoText;

namespace Etcd.Cryptography.Certificates;

/// <summary>What the extensions of a certificate say, read by Go's rules.</summary>
internal sealed class CertificateExtensions
{
    private const string AuthorityAccess = "1.3.6.1.5.5.7.1.1";

    private static readonly Asn1Tag s_first = new(TagClass.ContextSpecific, 0);

    private CertificateExtensions()
    {
    }

    public static CertificateExtensions None { get; } = new();

    /// <summary>Null without a basicConstraints extension.</summary>
    public bool? IsAuthority { get; private set; }

    /// <summary>How many intermediates may follow; -1 for any number.</summary>
    public long PathLength { get; private set; } = -1;

    /// <summary>False if the key may not sign certificates; true without a keyUsage extension.</summary>
    public bool AllowsSigning { get; private set; } = true;

    public ReadOnlyMemory<byte> SubjectKeyId { get; private set; }

    public ReadOnlyMemory<byte> AuthorityKeyId { get; private set; }

    /// <summary>Object identifiers; none at all means every usage.</summary>
    public IReadOnlyList<string> Usages { get; private set; } = [];

    /// <summary>Null without the extension.</summary>
    public IReadOnlyList<AlternativeName>? AlternativeNames { get; private set; }

    public ReadOnlyMemory<byte> AlternativeNamesDer { get; private set; }

    public NameConstraints? NameConstraints { get; private set; }

    public PolicyRules Policies { get; } = new();

    /// <summary>There is a critical extension that this verifier does not know.</summary>
    public bool HasUnknownCritical { get; private set; }

    /// <exception cref="RefusedCertificateException">An extension is there twice, or Go refuses its contents.</exception>
    /// <exception cref="AsnContentException">Not a list of extensions.</exception>
    public static CertificateExtensions Read(AsnReader list)
    {
        var extensions = new CertificateExtensions();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (list.HasData)
        {
            AsnReader extension = list.ReadSequence();
            string type = CertificateFields.ReadType(extension);
            bool isCritical = extension.PeekTag().HasSameClassAndValue(Asn1Tag.Boolean) && extension.ReadBoolean();
            if (!seen.Add(type))
                throw RefusedCertificateException.Malformed($"certificate contains duplicate extension with OID \"{type}\"");
            try
            {
                extensions.HasUnknownCritical |= !extensions.TryTake(type, extension.ReadOctetString(), isCritical) && isCritical;
            }
            catch (AsnContentException)
            {
                throw RefusedCertificateException.Malformed($"malformed extension with OID \"{type}\"");
            }
        }
        return extensions;
    }

    /// <returns>False if the extension is unknown.</returns>
    private bool TryTake(string type, byte[] value, bool isCritical)
    {
        var reader = new AsnReader(value, AsnEncodingRules.DER);
        switch (type)
        {
            case "2.5.29.14":
                RefuseCritical(isCritical, "subject key identifier");
                SubjectKeyId = reader.ReadOctetString();
                return true;
            case "2.5.29.15":
                // Bit 5 is keyCertSign. No bit at all counts as no extension, as in Go.
                byte[] bits = reader.ReadBitString(out _);
                AllowsSigning = !bits.AsSpan().ContainsAnyExcept((byte)0) || (bits[0] & 0x04) != 0;
                return true;
            case AlternativeName.Oid:
                (AlternativeNames, AlternativeNamesDer) = (AlternativeName.ReadAll(value), value);
                foreach (AlternativeName name in AlternativeNames)
                {
                    if (name.Kind == AlternativeName.Uri && NameSyntax.HostOf(name.Text) is null)
                        throw RefusedCertificateException.Malformed($"cannot parse URI {GoQuote.Of(name.Text)}");
                }
                return AlternativeNames.Any(static name => name.Kind is AlternativeName.Mail or AlternativeName.Dns or AlternativeName.Uri or AlternativeName.Address);
            case "2.5.29.19":
                AsnReader constraints = reader.ReadSequence();
                IsAuthority = constraints.HasData && constraints.PeekTag().HasSameClassAndValue(Asn1Tag.Boolean) && constraints.ReadBoolean();
                if (constraints.HasData && (!constraints.TryReadInt64(out long length) || (PathLength = length) < 0))
                    throw RefusedCertificateException.Malformed("invalid basic constraints");
                return true;
            case "2.5.29.30":
                NameConstraints = NameConstraints.Read(reader.ReadSequence());
                return !NameConstraints.HasUnknownKind;
            case "2.5.29.32":
                Policies.ReadPolicies(reader.ReadSequence());
                return true;
            case "2.5.29.33":
                Policies.ReadMappings(reader.ReadSequence());
                return true;
            case "2.5.29.36":
                Policies.ReadConstraints(reader.ReadSequence());
                return true;
            case "2.5.29.54":
                Policies.ReadInhibitAny(reader);
                return true;
            case "2.5.29.35":
                RefuseCritical(isCritical, "authority key identifier");
                AsnReader identifier = reader.ReadSequence();
                if (identifier.HasData && identifier.PeekTag().HasSameClassAndValue(s_first))
                    AuthorityKeyId = identifier.ReadOctetString(s_first);
                return true;
            case "2.5.29.37":
                Usages = ReadUsages(reader.ReadSequence());
                return true;
            case AuthorityAccess:
                RefuseCritical(isCritical, "authority info access");
                for (AsnReader list = reader.ReadSequence(); list.HasData;)
                    CertificateFields.ReadType(list.ReadSequence());
                return true;
            case "2.5.29.31":
                CheckDistributionPoints(reader.ReadSequence());
                return true;
            default:
                return false;
        }
    }

    /// <summary>Nothing is fetched from them, but Go reads a certificate only if each point has a full name or none.</summary>
    private static void CheckDistributionPoints(AsnReader list)
    {
        while (list.HasData)
        {
            AsnReader point = list.ReadSequence();
            if (point.HasData && point.PeekTag().HasSameClassAndValue(s_first))
                point.ReadSequence(s_first).ReadSequence(s_first);
        }
    }

    private static void RefuseCritical(bool isCritical, string what)
    {
        if (isCritical)
            throw RefusedCertificateException.Malformed($"{what} incorrectly marked critical");
    }

    private static List<string> ReadUsages(AsnReader list)
    {
        var usages = new List<string>();
        while (list.HasData)
            usages.Add(CertificateFields.ReadType(list));
        return usages;
    }
}
