using System.Buffers.Binary;
using System.Text;

namespace Etcd.Benchmarks.Load;

/// <summary>What the loads that speak HTTP/2 themselves need of it.</summary>
internal static class Frames
{
    public const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, Ping = 6, GoAway = 7, WindowUpdate = 8;
    public const byte Ack = 1, EndStream = 1, EndHeaders = 4;
    public const int FrameHeaderBytes = 9;

    /// <summary>Opens the windows as wide as they go: a connection can take 2 GB of answers.</summary>
    public static void WriteGreeting(MemoryStream output, int streamWindowBytes = int.MaxValue)
    {
        const byte InitialWindowSize = 4;
        const int FirstWindow = 65_535;
        output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        WriteFrame(output, Settings, 0, 0, [0, InitialWindowSize, .. BigEndian(streamWindowBytes)]);
        WriteFrame(output, WindowUpdate, 0, 0, BigEndian(int.MaxValue - FirstWindow));
    }

    public static void WriteFrame(MemoryStream output, byte type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        Span<byte> header = [(byte)(payload.Length >> 16), (byte)(payload.Length >> 8), (byte)payload.Length, type, flags, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(header[5..], stream);
        output.Write(header);
        output.Write(payload);
    }

    /// <summary>An HPACK string of less than 127 bytes.</summary>
    public static void WriteText(MemoryStream block, string text)
    {
        block.WriteByte((byte)text.Length);
        block.Write(Encoding.ASCII.GetBytes(text));
    }

    /// <summary>HPACK without dynamic table and Huffman code: indexed fields, and literals that are not remembered.</summary>
    public static byte[] CallHeaders(string authority, string path)
    {
        const byte MethodPost = 0x83, SchemeHttp = 0x86, AuthorityName = 0x01, PathName = 0x04;
        var block = new MemoryStream();
        block.Write([MethodPost, SchemeHttp, PathName]);
        WriteText(block, path);
        block.WriteByte(AuthorityName);
        WriteText(block, authority);
        foreach ((string name, string value) in (ReadOnlySpan<(string, string)>)[("content-type", "application/grpc"), ("te", "trailers")])
        {
            block.WriteByte(0);
            WriteText(block, name);
            WriteText(block, value);
        }
        return block.ToArray();
    }

    public static byte[] WithGrpcPrefix(byte[] message) => [0, .. BigEndian(message.Length), .. message];

    private static byte[] BigEndian(int value)
    {
        byte[] bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }
}
