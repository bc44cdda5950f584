using System.Formats.Asn1;
using System.Numerics;
using System.Text;

namespace Certificates.Generating;

/// <summary>Writes ASN.1 values without judging them, so that a certificate can break the rules as real ones do.</summary>
internal static class Der
{
    public const int Utf8 = 12, Numeric = 18, Printable = 19, T61 = 20, Ia5 = 22, UtcTime = 23, GeneralizedTime = 24, Visible = 26;
    public const int Universal = 28, Bmp = 30;

    public static byte[] Null => [5, 0];

    public static byte[] Value(int tag, params IEnumerable<byte[]> parts)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.WriteOctetString([.. parts.SelectMany(static part => part)]);
        byte[] encoded = writer.Encode();
        encoded[0] = (byte)tag;
        return encoded;
    }

    public static byte[] Sequence(params IEnumerable<byte[]> parts) => Value(0x30, parts);

    public static byte[] Octets(byte[] bytes) => Value(4, bytes);

    public static byte[] Bits(byte[] bytes, int unused = 0) => Value(3, [(byte)unused], bytes);

    public static byte[] Boolean(bool value) => [1, 1, value ? byte.MaxValue : byte.MinValue];

    public static byte[] Integer(BigInteger value) => Value(2, value.ToByteArray(isBigEndian: true));

    public static byte[] Unsigned(byte[] bigEndian) => Integer(new BigInteger(bigEndian, isUnsigned: true, isBigEndian: true));

    /// <summary>A constructed value with the tag <c>[number]</c>.</summary>
    public static byte[] Tagged(int number, params IEnumerable<byte[]> parts) => Value(0xA0 + number, parts);

    public static byte[] Oid(string dotted)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.WriteObjectIdentifier(dotted);
        return writer.Encode();
    }

    public static byte[] Text(int tag, string text) => Value(tag, (tag switch
    {
        Bmp => Encoding.BigEndianUnicode,
        T61 => Encoding.Latin1,
        Universal => new UTF32Encoding(bigEndian: true, byteOrderMark: false),
        _ => Encoding.UTF8,
    }).GetBytes(text));
}
