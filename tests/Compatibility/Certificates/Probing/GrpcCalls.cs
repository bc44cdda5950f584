using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;

namespace Certificates.Probing;

/// <summary>As much of gRPC and HTTP/2 (RFC 9113) as tells which calls succeed.</summary>
internal static class GrpcCalls
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4, EndsStream = 1, EndsHeaders = 4;

    /// <summary>Sends all requests at once. Without any, it waits for the server's settings.</summary>
    /// <param name="method">For example <c>KV/Range</c>.</param>
    /// <returns>Whether each request got a message; null if the connection ended first.</returns>
    public static bool[]? Send(TlsProbe probe, string method, params IReadOnlyList<IMessage> requests)
    {
        List<byte> bytes = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, [])];
        foreach ((int index, IMessage request) in requests.Index())
        {
            string[] fields =
                [":method", "POST", ":scheme", "https", ":path", "/etcdserverpb." + method, ":authority", "etcd", "content-type",
                    "application/grpc"];
            bytes.AddRange(Frame(Headers, EndsHeaders, (2 * index) + 1, [.. fields.Chunk(2).SelectMany(Literal)]));
            bytes.AddRange(Frame(Data, EndsStream, (2 * index) + 1, [0, .. BigEndian(request.CalculateSize()), .. request.ToByteArray()]));
        }
        if (!probe.TryWrite([.. bytes]))
            return null;
        bool[] hasMessage = new bool[requests.Count];
        var ended = new HashSet<int>();
        do
        {
            if (probe.Read(9) is not { } head || probe.Read(BinaryPrimitives.ReadInt32BigEndian(head) >> 8) is not { } body)
                return null;
            int index = BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)) / 2;
            if (head[3] == Data && body.Length > 0)
                hasMessage[index] = true;
            if (head[3] == Reset || (head[3] is Data or Headers && (head[4] & EndsStream) != 0))
                ended.Add(index);
        }
        while (ended.Count < requests.Count);
        return hasMessage;
    }

    private static byte[] Literal(string[] field) =>
        [0, .. field.SelectMany(static text => Encoding.ASCII.GetBytes(text).Prepend((byte)text.Length))];

    private static byte[] Frame(byte type, byte flags, int stream, byte[] body) =>
        [.. BigEndian(body.Length)[1..], type, flags, .. BigEndian(stream), .. body];

    private static byte[] BigEndian(int number) => [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number];
}
