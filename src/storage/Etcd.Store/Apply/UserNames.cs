using System.Text;

namespace Etcd.Store.Apply;

/// <summary>Decodes user names. A busy client's requests follow each other, so the last few names are kept as strings.</summary>
public sealed class UserNames
{
    // Few enough to look through one by one, a power of two.
    private const int Remembered = 4;

    private readonly byte[][] _encoded = [.. Enumerable.Repeat(Array.Empty<byte>(), Remembered)];
    private readonly string[] _names = [.. Enumerable.Repeat("", Remembered)];
    private int _next;

    public string Decode(ReadOnlySpan<byte> encoded)
    {
        for (int i = 0; i < Remembered; i++)
        {
            if (encoded.SequenceEqual(_encoded[i]))
                return _names[i];
        }
        int at = _next++ & (Remembered - 1);
        _encoded[at] = encoded.ToArray();
        return _names[at] = Encoding.UTF8.GetString(encoded);
    }
}
