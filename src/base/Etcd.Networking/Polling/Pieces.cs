namespace Etcd.Networking.Polling;

/// <summary>The buffers of one send.</summary>
internal static class Pieces
{
    /// <summary>Removes the bytes that were sent.</summary>
    public static void Skip(List<ArraySegment<byte>> pieces, int bytes)
    {
        int whole = 0;
        for (; whole < pieces.Count && pieces[whole].Count <= bytes; whole++)
            bytes -= pieces[whole].Count;
        pieces.RemoveRange(0, whole);
        if (bytes > 0)
            pieces[0] = pieces[0][bytes..];
    }
}
