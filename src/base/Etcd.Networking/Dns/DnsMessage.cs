using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Etcd.Networking.Dns;

/// <summary>Kinds of records, by their numbers.</summary>
internal enum DnsType : ushort
{
    Ptr = 12,
    Srv = 33,
}

/// <summary>The part of RFC 1035 that these look-ups need.</summary>
/// <remarks><code>
/// header: id(2) flags(2) questions(2) answers(2) authorities(2) additional(2)
/// question: name type(2) class(2)      answer: name type(2) class(2) ttl(4) length(2) data
/// SRV data: priority(2) weight(2) port(2) target-name         PTR data: name
/// </code></remarks>
internal static class DnsMessage
{
    private const int HeaderBytes = 12;
    private const ushort ClassInternet = 1;
    private const ushort RecursionDesired = 0x0100;
    private const ushort Truncated = 0x0200;
    private const ushort ResponseCode = 0x000f;
    private const ushort NoSuchName = 3;
    private const int MaxJumps = 32;

    public static byte[] Query(ushort id, string name, DnsType type)
    {
        var query = new MemoryStream();
        WriteShorts(query, id, RecursionDesired, 1, 0, 0, 0);
        foreach (string label in name.TrimEnd('.').Split('.'))
        {
            byte[] bytes = Encoding.ASCII.GetBytes(label);
            query.WriteByte((byte)Math.Min(bytes.Length, 63));
            query.Write(bytes.AsSpan(0, Math.Min(bytes.Length, 63)));
        }
        query.WriteByte(0);
        WriteShorts(query, (ushort)type, ClassInternet);
        return query.ToArray();
    }

    /// <summary>The answer did not fit into a datagram; the rest is to be had over TCP.</summary>
    public static bool IsTruncated(ReadOnlySpan<byte> message) => (Short(message, 2) & Truncated) != 0;

    /// <summary>The name under which DNS keeps the names of an address: <c>1.0.0.127.in-addr.arpa</c>.</summary>
    public static string ReverseName(IPAddress address)
    {
        byte[] bytes = address.GetAddressBytes();
        Array.Reverse(bytes);
        return address.AddressFamily == AddressFamily.InterNetwork
            ? string.Join('.', bytes) + ".in-addr.arpa"
            : string.Concat(bytes.Select(static value => string.Create(CultureInfo.InvariantCulture, $"{value & 0xf:x}.{value >> 4:x}."))) + "ip6.arpa";
    }

    /// <exception cref="InvalidDataException">Not an answer to that query, cut short, or the server's refusal.</exception>
    public static List<SrvTarget> ReadSrvAnswers(ReadOnlySpan<byte> message, ushort id)
    {
        List<SrvTarget> records = [];
        foreach (int data in FindAnswers(message, id, DnsType.Srv))
        {
            int target = data + 6;
            records.Add(new SrvTarget(Short(message, data), Short(message, data + 4), ReadName(message, ref target), Short(message, data + 2)));
        }
        return records;
    }

    /// <inheritdoc cref="ReadSrvAnswers"/>
    public static List<string> ReadNameAnswers(ReadOnlySpan<byte> message, ushort id)
    {
        List<string> names = [];
        foreach (int data in FindAnswers(message, id, DnsType.Ptr))
        {
            int name = data;
            names.Add(ReadName(message, ref name));
        }
        return names;
    }

    /// <returns>Where the data of each answer of this type begins.</returns>
    private static List<int> FindAnswers(ReadOnlySpan<byte> message, ushort id, DnsType type)
    {
        if (message.Length < HeaderBytes || Short(message, 0) != id)
            throw new InvalidDataException("answer to another question");
        int code = Short(message, 2) & ResponseCode;
        if (code is not (0 or NoSuchName))
            throw new InvalidDataException("server misbehaving");
        int position = HeaderBytes;
        for (int questions = Short(message, 4); questions > 0; questions--)
        {
            _ = ReadName(message, ref position);
            position += 4;
        }
        List<int> found = [];
        for (int answers = Short(message, 6); answers > 0; answers--)
        {
            _ = ReadName(message, ref position);
            int data = position + 10;
            if (Short(message, position) == (ushort)type)
                found.Add(data);
            position = data + Short(message, position + 8);
        }
        return found;
    }

    private static string ReadName(ReadOnlySpan<byte> message, ref int position)
    {
        var name = new StringBuilder();
        int at = position;
        int? afterName = null;
        for (int jumps = 0; jumps < MaxJumps;)
        {
            int length = Byte(message, at);
            if (length == 0)
            {
                position = afterName ?? at + 1;
                return name.ToString();
            }
            if (length >= 0xc0)
            {
                afterName ??= at + 2;
                at = ((length & 0x3f) << 8) | Byte(message, at + 1);
                jumps++;
                continue;
            }
            if (at + 1 + length > message.Length)
                throw new InvalidDataException("name is cut short");
            if (name.Length > 0)
                name.Append('.');
            name.Append(Encoding.ASCII.GetString(message.Slice(at + 1, length)));
            at += 1 + length;
        }
        throw new InvalidDataException("name points at itself");
    }

    private static byte Byte(ReadOnlySpan<byte> message, int at) =>
        (uint)at < (uint)message.Length ? message[at] : throw new InvalidDataException("message is cut short");

    private static ushort Short(ReadOnlySpan<byte> message, int at) =>
        at >= 0 && at + 2 <= message.Length ? BinaryPrimitives.ReadUInt16BigEndian(message[at..]) : throw new InvalidDataException("message is cut short");

    private static void WriteShorts(MemoryStream output, params ReadOnlySpan<ushort> values)
    {
        Span<byte> bytes = stackalloc byte[2];
        foreach (ushort value in values)
        {
            BinaryPrimitives.WriteUInt16BigEndian(bytes, value);
            output.Write(bytes);
        }
    }
}
