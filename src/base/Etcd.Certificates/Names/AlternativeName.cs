using System.Net;
using System.Security.Cryptography;
using System.Text;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Certificates.Names;

/// <summary>One alternative name of a certificate, undecoded.</summary>
/// <param name="Kind">The tag of GeneralName (RFC 5280 §4.2.1.6).</param>
public readonly record struct AlternativeName(int Kind, ReadOnlyMemory<byte> Value)
{
    public const string Oid = "2.5.29.17";

    public const int Mail = 1, Dns = 2, Subject = 4, Uri = 6, Address = 7;

    public string Text => Encoding.ASCII.GetString(Value.Span);

    /// <summary>Reads the value of the extension.</summary>
    /// <exception cref="CryptographicException">With Go's text.</exception>
    public static IReadOnlyList<AlternativeName> ReadAll(ReadOnlyMemory<byte> der)
    {
        var names = new List<AlternativeName>();
        DerReader list = new DerReader(der, "invalid subject alternative names").Open();
        while (list.HasData)
        {
            ReadOnlyMemory<byte> value = list.ReadAny(out byte tag);
            var name = new AlternativeName(tag & 0x1F, value);
            bool isKnown = name.Kind is Mail or Dns or Uri or Address;
            // Go skips a text or an address that has any other tag than the exact one.
            if (tag != DerReader.Field + name.Kind && (isKnown || tag != DerReader.ConstructedField + name.Kind))
                continue;
            if (name is { Kind: Address, Value.Length: not (4 or 16) })
                throw RefusedCertificateException.Malformed($"cannot parse IP address of length {name.Value.Length}");
            if (name.Kind is Mail or Dns or Uri && !Ascii.IsValid(name.Value.Span))
                throw RefusedCertificateException.Malformed("SAN dNSName is malformed");
            names.Add(name);
        }
        return names;
    }

    /// <summary>For <see cref="Address"/>. As in Go, <c>::ffff:10.0.0.1</c> is <c>10.0.0.1</c>.</summary>
    public IPAddress ToAddress()
    {
        var address = new IPAddress(Value.Span);
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }
}
