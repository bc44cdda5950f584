using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Certificates.Names;

/// <summary>One part of a subject's or an issuer's name.</summary>
/// <param name="Type">A dotted object identifier.</param>
/// <param name="Text">Null if the value is not a string.</param>
/// <param name="IsValid">Whether Go reads a certificate that has it.</param>
public readonly record struct NamePart(string Type, string? Text, bool IsValid);

/// <summary>Reads the names of subjects and issuers (RFC 5280 §4.1.2.4) for every program, as Go does.</summary>
public static class DistinguishedNames
{
    /// <summary>The standard has neither <c>*</c> nor <c>&amp;</c>, but CAs have issued both.</summary>
    private static ReadOnlySpan<byte> Printable => "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789 '()+,-./:=?*&"u8;

    /// <param name="name">DER.</param>
    /// <returns>The parts in their order.</returns>
    /// <exception cref="CryptographicException">The bytes are not a name.</exception>
    public static IReadOnlyList<NamePart> Read(ReadOnlyMemory<byte> name) => ReadParts(name, out _);

    /// <param name="hasShortTypes">Whether Go reads all object identifiers.</param>
    private static List<NamePart> ReadParts(ReadOnlyMemory<byte> name, out bool hasShortTypes)
    {
        hasShortTypes = true;
        var parts = new List<NamePart>();
        DerReader sets = new DerReader(name, "invalid RDNSequence").Open();
        while (sets.HasData)
        {
            DerReader set = sets.Open(DerReader.Set);
            while (set.HasData)
            {
                DerReader fields = set.Open();
                string type = fields.ReadLongOid(out bool isShort);
                ReadOnlySpan<byte> value = fields.ReadAny(out byte tag).Span;
                parts.Add(Decode(type, (UniversalTagNumber)tag, value));
                hasShortTypes &= isShort;
            }
        }
        return parts;
    }

    /// <summary>The common name of a subject. Of several, Go takes the last.</summary>
    /// <remarks>X509Certificate2.GetNameInfo falls back to other parts of the name; that would make an organization a user.</remarks>
    /// <param name="subject">DER of the whole name.</param>
    /// <returns>Empty if the subject has none or cannot be read.</returns>
    public static string CommonNameOf(ReadOnlyMemory<byte> subject)
    {
        try
        {
            return CommonNameIn(Read(subject));
        }
        catch (CryptographicException)
        {
            return "";
        }
    }

    /// <summary>A name in the order of RFC 2253, last part first: <c>CN=Root,O=Org,C=DE</c>.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public static string Format(ReadOnlyMemory<byte> name) => Format(Read(name));

    /// <inheritdoc cref="Format(ReadOnlyMemory{byte})" path="/summary"/>
    public static string Format(IEnumerable<NamePart> parts) =>
        string.Join(
            ',', parts.Where(static part => part.Text is not null).Reverse().Select(static part => $"{WordFor(part.Type)}={part.Text}"));

    /// <returns>The common name; empty if there is none.</returns>
    /// <exception cref="RefusedCertificateException">A part is not text of the kind that it claims to be.</exception>
    internal static string Check(ReadOnlyMemory<byte> name)
    {
        List<NamePart> parts = ReadParts(name, out bool hasShortTypes);
        return hasShortTypes && parts.TrueForAll(static part => part.IsValid)
            ? CommonNameIn(parts)
            : throw RefusedCertificateException.Malformed($"invalid RDNSequence: invalid attribute {(hasShortTypes ? "value" : "type")}");
    }

    /// <summary>What Go calls an authority in its hints: common name, else organization, else serial number.</summary>
    internal static string Describe(CertificateFields certificate) =>
        certificate.Names.CommonName is [_, ..] common ? common
        : Read(certificate.Subject).FirstOrDefault(static part => part.Type == NameOid.Organization).Text is [_, ..] organization
            ? organization
        : string.Create(null, $"serial:{certificate.Serial}");

    private static string CommonNameIn(IReadOnlyList<NamePart> parts) =>
        parts.LastOrDefault(static part => part.Type == NameOid.CommonName).Text ?? "";

    private static NamePart Decode(string type, UniversalTagNumber tag, ReadOnlySpan<byte> value) =>
        tag switch
        {
            UniversalTagNumber.UTF8String => new(type, Encoding.UTF8.GetString(value), Utf8.IsValid(value)),
            UniversalTagNumber.PrintableString => new(type, Encoding.Latin1.GetString(value), !value.ContainsAnyExcept(Printable)),
            UniversalTagNumber.IA5String => new(type, Encoding.Latin1.GetString(value), Ascii.IsValid(value)),
            UniversalTagNumber.NumericString => new(type, Encoding.Latin1.GetString(value), !value.ContainsAnyExcept("0123456789 "u8)),
            UniversalTagNumber.T61String => new(type, Encoding.Latin1.GetString(value), IsValid: true),
            // Some issuers end it with a character 0.
            UniversalTagNumber.BMPString => DecodeBmp(type, value is [.. var text, 0, 0] ? text : value),
            UniversalTagNumber.VisibleString => new(type, Encoding.Latin1.GetString(value), IsValid: false),
            _ => new(type, Text: null, IsValid: false),
        };

    /// <summary>The type has neither surrogates nor noncharacters.</summary>
    private static NamePart DecodeBmp(string type, ReadOnlySpan<byte> value)
    {
        bool isValid = value.Length % 2 == 0;
        for (int at = 0; isValid && at < value.Length; at += 2)
            isValid = ((value[at] << 8) | value[at + 1]) is not ((>= 0xD800 and <= 0xDFFF) or (>= 0xFDD0 and <= 0xFDEF) or >= 0xFFFE);
        return new(type, Encoding.BigEndianUnicode.GetString(value), isValid);
    }

    private static string WordFor(string type) => type switch
    {
        NameOid.CommonName => "CN",
        NameOid.SerialNumber => "SERIALNUMBER",
        NameOid.Country => "C",
        NameOid.Locality => "L",
        NameOid.Province => "ST",
        NameOid.StreetAddress => "STREET",
        NameOid.Organization => "O",
        NameOid.OrganizationalUnit => "OU",
        NameOid.PostalCode => "POSTALCODE",
        _ => type,
    };
}
