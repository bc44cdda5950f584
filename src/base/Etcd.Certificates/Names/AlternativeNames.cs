using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Certificates.Names;

/// <summary>Subject alternative names by kind, each in input order.</summary>
/// <remarks>Written as <c>DNS…, e-mail…, IP…, URI…</c>; other kinds (otherName, directoryName) are dropped when read.</remarks>
public sealed record AlternativeNames
{
    private static readonly Asn1Tag s_email = new(TagClass.ContextSpecific, 1);
    private static readonly Asn1Tag s_dns = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag s_uri = new(TagClass.ContextSpecific, 6);
    private static readonly Asn1Tag s_ip = new(TagClass.ContextSpecific, 7);

    public static AlternativeNames None { get; } = new();

    public IReadOnlyList<string> Dns { get; init; } = [];

    public IReadOnlyList<string> Emails { get; init; } = [];

    public IReadOnlyList<IPAddress> Addresses { get; init; } = [];

    public IReadOnlyList<string> Uris { get; init; } = [];

    public bool IsEmpty => Dns.Count + Emails.Count + Addresses.Count + Uris.Count == 0;

    /// <summary>Sorts host texts into kinds; the first match wins: IP, mail address, URI, else DNS unchecked.</summary>
    public static AlternativeNames FromHosts(IEnumerable<string> hosts)
    {
        var dns = new List<string>();
        var emails = new List<string>();
        var addresses = new List<IPAddress>();
        var uris = new List<string>();
        foreach (string host in hosts)
        {
            if (HostNames.TryParseAddress(host, out IPAddress? address))
                addresses.Add(address);
            else if (HostText.TryParseMail(host, out string? mail))
                emails.Add(mail);
            else if (HostText.TryParseUri(host, out string? uri))
                uris.Add(uri);
            else
                dns.Add(host);
        }
        return new AlternativeNames { Dns = dns, Emails = emails, Addresses = addresses, Uris = uris };
    }

    /// <summary>Whether a certificate with these names is good for a host, by the rules of Go's TLS.</summary>
    public bool Covers(string host) =>
        HostNames.TryParseAddress(host, out IPAddress? address) ? Addresses.Contains(address) : HostNames.Covers(Dns, host);

    /// <summary>The names as host texts in the order that cfssl lists them when it renews: IP, DNS, e-mail, URI.</summary>
    public IEnumerable<string> ToHosts() => [.. Addresses.Select(static address => address.ToString()), .. Dns, .. Emails, .. Uris];

    /// <exception cref="PkiException">A name has characters outside ASCII.</exception>
    public X509Extension ToExtension(bool isCritical)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string name in Dns)
                WriteText(writer, s_dns, name);
            foreach (string mail in Emails)
                WriteText(writer, s_email, mail);
            foreach (IPAddress address in Addresses)
                writer.WriteOctetString(ShortestBytes(address), s_ip);
            foreach (string uri in Uris)
                WriteText(writer, s_uri, uri);
        }
        return new X509Extension(AlternativeName.Oid, writer.Encode(), isCritical);
    }

    /// <exception cref="PkiException">9003: not a list of general names.</exception>
    public static AlternativeNames FromExtension(ReadOnlyMemory<byte> der) => Sort(() => AlternativeName.ReadAll(der));

    /// <summary>The names of a certificate; none if it has no such extension, or is of version 1 or 2, where no extension counts.</summary>
    /// <remarks>Tools also show the names of a certificate that no verifier reads, and issue it again for them.</remarks>
    public static AlternativeNames Of(X509Certificate2 certificate) =>
        CertificateFields.Of(certificate) is { } fields ? Sort(() => fields.Names.Alternative)
        : certificate.Extensions[AlternativeName.Oid] is { } extension ? FromExtension(extension.RawData)
        : None;

    private static AlternativeNames Sort(Func<IReadOnlyList<AlternativeName>> read)
    {
        try
        {
            ILookup<int, AlternativeName> names = read().ToLookup(static name => name.Kind);
            string[] Texts(int kind) => [.. names[kind].Select(static name => name.Text)];
            return names.Count == 0 ? None : new AlternativeNames
            {
                Dns = Texts(AlternativeName.Dns),
                Emails = Texts(AlternativeName.Mail),
                Addresses = [.. names[AlternativeName.Address].Select(static name => name.ToAddress())],
                Uris = Texts(AlternativeName.Uri),
            };
        }
        catch (CryptographicException malformed)
        {
            throw new PkiException(PkiErrorCategory.Csr, PkiReason.ParseFailed, malformed.Message);
        }
    }

    private static byte[] ShortestBytes(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).GetAddressBytes();

    private static void WriteText(AsnWriter writer, Asn1Tag tag, string text)
    {
        if (text.Any(static character => character > '\x7f'))
            throw new PkiException(
                PkiErrorCategory.Csr,
                PkiReason.BadRequest,
                $"x509: \"{text}\" cannot be encoded as an IA5String",
                $"the host \"{text}\" has letters outside ASCII: write the xn-- form of the name");
        writer.WriteCharacterString(UniversalTagNumber.IA5String, text, tag);
    }
}
