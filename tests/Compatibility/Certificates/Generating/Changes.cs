using Etcd.Simulation.Scheduling;
using static Certificates.Generating.Der;

namespace Certificates.Generating;

/// <summary>Changes bytes and the order of fields, as no tool would.</summary>
internal static class Changes
{
    private static readonly byte[] s_tags =
        [1, 2, 3, 4, 5, 6, 12, 19, 20, 22, 23, 24, 30, 0x30, 0x31, 0x80, 0x81, 0x82, 0x86, 0x87, 0xA0, 0xA1, 0xA2, 0xA3, 0xA4];

    private static readonly byte[] s_bytes = [0, 1, 2, 3, 7, 0x7F, 0x80, 0xC3, 0xFF, .. "\t \"%*./09:@A[\\]"u8];

    private static readonly byte[][] s_strangers =
        [Null, Boolean(true), Integer(0), Integer(-1), Sequence(), Octets([]), Oid("1.2.3"), Tagged(0), Tagged(1), X509.Dns("a")];

    /// <summary>Makes one change somewhere in an element.</summary>
    /// <param name="depth">How far down a change may lie.</param>
    /// <param name="report">Gets what was changed.</param>
    public static byte[] Apply(byte[] der, SimRandom random, Action<string> report, int depth = int.MaxValue)
    {
        if (Element.Parse(der) is not { } root)
            return der;
        // Going down step by step gives a small extension the same chance as a long list of names.
        var path = new List<Element> { root };
        while (path.Count <= depth && path[^1].Children is [_, ..] children && random.Below(path.Count == 1 ? 30 : 6) > 0)
            path.Add(children.Find(static one => one.Tag == 0xA3) is { } extensions && random.Below(3) > 0
                ? extensions : random.Pick(children));
        string place = string.Join('.', path.Skip(1).Select((one, at) => path[at].Children.IndexOf(one)));
        Element target = path[^1];
        string what = random.Below(4) == 0 ? ChangeHeader(target, random)
            : target.Children.Count > 0 ? ChangeChildren(target.Children, random)
            : ChangeBytes(target, random);
        report($"{what} at [{place}]");
        return root.Write();
    }

    private static string ChangeHeader(Element target, SimRandom random)
    {
        (string what, Func<byte, byte[], byte[]> writer) = random.Below(12) switch
        {
            0 => ("a long length", static (tag, contents) =>
                [tag, 0x83, 0, (byte)(contents.Length >> 8), (byte)contents.Length, .. contents]),
            1 => ("an open length", static (tag, contents) => [(byte)(tag | 0x20), 0x80, .. contents, 0, 0]),
            2 => ("a long tag", static (tag, contents) => [(byte)(tag | 0x1F), 0x40, .. Value(tag, contents)[1..]]),
            3 => ("a byte after it", static (tag, contents) => [.. Value(tag, contents), 0]),
            4 => ("a missing last byte", static (tag, contents) => Value(tag, contents)[..^1]),
            5 => ("the constructed bit", static (tag, contents) => Value(tag ^ 0x20, contents)),
            6 => ("another class", static (tag, contents) => Value(tag ^ 0x40, contents)),
            7 => ("the class bit of fields", static (tag, contents) => Value(tag ^ 0x80, contents)),
            8 => ("a wrapping", static (tag, contents) => Value(tag | 0x20, Value(tag, contents))),
            _ => Retag(random.Pick(s_tags)),
        };
        target.Writer = writer;
        return what;

        static (string, Func<byte, byte[], byte[]>) Retag(byte other) => ($"the tag {other:X2}", (_, contents) => Value(other, contents));
    }

    private static string ChangeChildren(List<Element> children, SimRandom random)
    {
        int at = random.Below(children.Count);
        switch (random.Below(6))
        {
            case 0:
                children.RemoveAt(at);
                return $"without element {at}";
            case 1:
                children.Add(children[at]);
                return $"element {at} again";
            case 2:
                children.Insert(random.Below(2) == 0 ? at : children.Count, Element.Parse(random.Pick(s_strangers))!);
                return "one more element";
            case 3:
                children.Reverse();
                return "the reverse order";
            default:
                int other = (at + 1) % children.Count;
                (children[at], children[other]) = (children[other], children[at]);
                return $"elements {at} and {other} swapped";
        }
    }

    private static string ChangeBytes(Element target, SimRandom random)
    {
        byte[] bytes = target.Bytes;
        byte odd = random.Pick(s_bytes);
        int at = bytes.Length == 0 ? 0 : random.OneOf(0, bytes.Length - 1, random.Below(bytes.Length), random.Below(bytes.Length));
        (string what, target.Bytes) = (bytes.Length == 0 ? 0 : random.Below(9)) switch
        {
            0 or 1 => ($"{odd:X2} before byte {at}", [.. bytes[..at], odd, .. bytes[at..]]),
            2 => ($"{odd:X2} at the end", [.. bytes, odd]),
            3 => ($"without byte {at}", [.. bytes[..at], .. bytes[(at + 1)..]]),
            4 => ($"only {at} bytes", bytes[..at]),
            5 => ($"only {odd:X2}", [odd]),
            6 => ($"a flipped bit in byte {at}", [.. bytes[..at], (byte)(bytes[at] ^ (1 << random.Below(8))), .. bytes[(at + 1)..]]),
            _ => ($"{odd:X2} as byte {at}", (byte[])[.. bytes[..at], odd, .. bytes[(at + 1)..]]),
        };
        return what;
    }
}
