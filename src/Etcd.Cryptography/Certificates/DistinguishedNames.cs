using System.Formats.Asn1;
using System.Text;

namespace Etcd.Cryptography.Certificates;

/// <summary>Names of subjects and issuers: sets of attributes (RFC 5280 §4.1.2.4).</summary>
public static class DistinguishedNames
{
    private const string CommonName = "2.5.4.3", Organization = "2.5.4.10";

    /// <summary>Refuses texts that Go refuses.</summary>
    /// <exception cref="RefusedCertificateException">An attribute is not text of the kind that it claims to be.</exception>
    internal static void Check(AsnReader name)
    {
        foreach ((_, Asn1Tag tag, ReadOnlyMemory<byte> value, _) in Attributes(name))
        {
            bool isText = (UniversalTagNumber)tag.TagValue switch
            {
                UniversalTagNumber.UTF8String => System.Text.Unicode.Utf8.IsValid(value.Span),
                UniversalTagNumber.IA5String or UniversalTagNumber.NumericString => Ascii.IsValid(value.Span),
                UniversalTagNumber.PrintableString => value.Span.ContainsAnyExcept("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789 '()+,-./:=?*&"u8) == false,
                UniversalTagNumber.BMPString => value.Length % 2 == 0,
                UniversalTagNumber.T61String => true,
                _ => false,
            };
            if (!isText || tag.TagClass != TagClass.Universal)
                throw RefusedCertificateException.Malformed("invalid RDNSequence: invalid attribute value");
        }
    }

    /// <summary>What Go calls an authority in its hints: common name, else organization, else serial number.</summary>
    internal static string Describe(CertificateFields certificate)
    {
        string organization = "", common = "";
        foreach ((string type, _, ReadOnlyMemory<byte> value, _) in Attributes(new AsnReader(certificate.Subject, AsnEncodingRules.DER).ReadSequence()))
        {
            if (type == CommonName)
                common = Encoding.UTF8.GetString(value.Span);
            else if (type == Organization && organization.Length == 0)
                organization = Encoding.UTF8.GetString(value.Span);
        }
        return common.Length > 0 ? common : organization.Length > 0 ? organization : string.Create(null, $"serial:{certificate.Serial}");
    }

    /// <summary>The common name of a subject as Go reads it.</summary>
    /// <remarks>X509Certificate2.GetNameInfo falls back to other parts of the name; that would make an organization a user.</remarks>
    /// <param name="subject">DER of the whole name.</param>
    /// <returns>Empty if the subject has none or cannot be read.</returns>
    public static string CommonNameOf(ReadOnlyMemory<byte> subject)
    {
        try
        {
            // Compat: of several, Go takes the last.
            return Attributes(new AsnReader(subject, AsnEncodingRules.DER).ReadSequence())
                .Where(static attribute => attribute.Type == CommonName).Select(static attribute => Text(attribute.Tag, attribute.Encoded)).LastOrDefault("");
        }
        catch (AsnContentException)
        {
            return "";
        }
    }

    private static string Text(Asn1Tag tag, ReadOnlyMemory<byte> encoded)
    {
        UniversalTagNumber type = tag.TagClass == TagClass.Universal ? (UniversalTagNumber)tag.TagValue : default;
        return type is UniversalTagNumber.UTF8String or UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String or UniversalTagNumber.BMPString or UniversalTagNumber.NumericString
            ? new AsnReader(encoded, AsnEncodingRules.DER).ReadCharacterString(type)
            : "";
    }

    private static List<(string Type, Asn1Tag Tag, ReadOnlyMemory<byte> Value, ReadOnlyMemory<byte> Encoded)> Attributes(AsnReader name)
    {
        var attributes = new List<(string, Asn1Tag, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>)>();
        while (name.HasData)
        {
            AsnReader set = name.ReadSetOf(skipSortOrderValidation: true);
            while (set.HasData)
            {
                AsnReader attribute = set.ReadSequence();
                string type = attribute.ReadObjectIdentifier();
                ReadOnlyMemory<byte> encoded = attribute.ReadEncodedValue();
                Asn1Tag tag = AsnDecoder.ReadEncodedValue(encoded.Span, AsnEncodingRules.DER, out int offset, out int length, out _);
                attributes.Add((type, tag, encoded.Slice(offset, length), encoded));
            }
        }
        return attributes;
    }
}
