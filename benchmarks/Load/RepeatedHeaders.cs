using static Etcd.Benchmarks.Load.Frames;

namespace Etcd.Benchmarks.Load;

/// <summary>The header blocks of a connection on which every call goes to one method: fields are sent once, then named by index.</summary>
/// <param name="method">Path of the procedure.</param>
/// <param name="token">Of a login; null for none.</param>
internal sealed class RepeatedHeaders(string method, string? token)
{
    private const byte MethodPost = 0x83, SchemeHttps = 0x87, Indexed = 0x80;

    // In the dynamic table the oldest comes last, and 62 is the newest.
    private readonly byte[] _byIndex = token is null
        ? [MethodPost, SchemeHttps, Indexed | 65, Indexed | 64, Indexed | 63, Indexed | 62]
        : [MethodPost, SchemeHttps, Indexed | 66, Indexed | 65, Indexed | 64, Indexed | 63, Indexed | 62];

    private bool _sent;

    public byte[] Next()
    {
        if (_sent)
            return _byIndex;
        _sent = true;
        return First();
    }

    /// <summary>HPACK (RFC 7541): two fields of the static table, the others as literals that enter the dynamic table.</summary>
    private byte[] First()
    {
        const byte Path = 0x44, Authority = 0x41, ContentType = 0x5f, NewName = 0x40;
        var block = new MemoryStream();
        block.Write([MethodPost, SchemeHttps]);
        WriteField(block, Path, null, method);
        WriteField(block, Authority, null, "bench");
        WriteField(block, ContentType, null, "application/grpc");
        WriteField(block, NewName, "te", "trailers");
        if (token is not null)
            WriteField(block, NewName, "token", token);
        return block.ToArray();
    }

    private static void WriteField(MemoryStream block, byte kind, string? name, string value)
    {
        block.WriteByte(kind);
        if (name is not null)
            WriteText(block, name);
        WriteText(block, value);
    }
}
