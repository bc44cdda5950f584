namespace Etcd.Protocol;

/// <summary>The rules for prefixes of keys that clients and servers share.</summary>
public static class KeyPrefix
{
    /// <summary>How many parts make a prefix if a request does not say.</summary>
    public const int DefaultDepth = 2;

    /// <summary>The length of a key up to and with the slash after so many parts. A slash at the start ends no part.</summary>
    /// <returns>0 if the key has no such slash.</returns>
    public static int LengthOf(ReadOnlySpan<byte> key, int depth)
    {
        for (int at = 1; at < key.Length; at++)
        {
            if (key[at] == '/' && --depth == 0)
                return at + 1;
        }
        return 0;
    }

    /// <summary>The <c>range_end</c> for all keys with a prefix. It is one zero byte if they reach to the last key there is.</summary>
    public static byte[] EndOf(ReadOnlySpan<byte> prefix)
    {
        int last = prefix.LastIndexOfAnyExcept((byte)0xff);
        if (last < 0)
            return [0];
        byte[] end = prefix[..(last + 1)].ToArray();
        end[last]++;
        return end;
    }
}
