using System.Formats.Asn1;

namespace Certificates.Generating;

/// <summary>A tree of ASN.1 values that can be changed and written again. It also opens the values of extensions, keys and signatures.
/// </summary>
internal sealed class Element(byte tag, byte[] bytes)
{
    public byte Tag { get; } = tag;

    /// <summary>The contents before the <see cref="Children"/>.</summary>
    public byte[] Bytes { get; set; } = bytes;

    public List<Element> Children { get; } = [];

    /// <summary>Writes the element from its tag and contents; null for DER.</summary>
    public Func<byte, byte[], byte[]>? Writer { get; set; }

    /// <returns>Null if the bytes are not exactly one element.</returns>
    public static Element? Parse(byte[] der) => ParseAll(der) is [var only] ? only : null;

    public byte[] Write()
    {
        byte[] contents = [.. Bytes, .. Children.SelectMany(static child => child.Write())];
        return Writer?.Invoke(Tag, contents) ?? Der.Value(Tag, contents);
    }

    private static List<Element>? ParseAll(ReadOnlySpan<byte> der)
    {
        var all = new List<Element>();
        while (!der.IsEmpty)
        {
            if ((der[0] & 0x1F) == 0x1F || der is not [_, < 0x80 or 0x81 or 0x82, ..]
                || !AsnDecoder.TryReadEncodedValue(der, AsnEncodingRules.BER, out _, out int offset, out int length, out int read))
                return null;
            var element = new Element(der[0], der.Slice(offset, length).ToArray());
            int start = element.Tag == 3 && length > 0 ? 1 : 0;
            // A random key identifier or key must not pass for a structure, or a seed would make other changes in each run.
            bool isOpened = (element.Tag & 0x20) != 0 || (element.Tag is 3 or 4 && length != 20);
            if (isOpened && ParseAll(element.Bytes.AsSpan(start)) is { } children
                && ((element.Tag & 0x20) != 0 || children is [{ Tag: 0x30 }] || (element.Tag == 4 && children.Count == 1)))
            {
                element.Children.AddRange(children);
                element.Bytes = element.Bytes[..start];
            }
            all.Add(element);
            der = der[read..];
        }
        return all;
    }
}
