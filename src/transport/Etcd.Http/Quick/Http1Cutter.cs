using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Etcd.Http;

/// <summary>What the bytes of an HTTP/1.1 connection begin with.</summary>
internal enum Http1Start
{
    /// <summary>A small request without anything unusual, as a whole.</summary>
    Quick,

    /// <summary>Perhaps the first part of one.</summary>
    Unfinished,

    /// <summary>Something for a complete HTTP server.</summary>
    Other,
}

/// <summary>Cuts plain small requests out of an HTTP/1.1 connection (RFC 9112).</summary>
/// <remarks>It takes only requests whose meaning is beyond doubt. All others are <see cref="Http1Start.Other"/>, and Kestrel gets their bytes
/// from the beginning. So nothing that two servers could read in two ways is read here.</remarks>
internal static class Http1Cutter
{
    /// <summary>Most bytes of a request with its body.</summary>
    public const int MaxBytes = 16 * 1024;

    private static readonly SearchValues<byte> s_nameBytes = SearchValues.Create("-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private static readonly SearchValues<byte> s_hostBytes = SearchValues.Create("-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz"u8);

    private static ReadOnlySpan<byte> LineEnd => "\r\n"u8;

    /// <param name="length">Bytes of the request, if it is a quick one.</param>
    public static Http1Start Cut(ReadOnlySpan<byte> bytes, out QuickRequest request, out int length)
    {
        request = default;
        length = 0;
        int headBytes = bytes.IndexOf("\r\n\r\n"u8);
        if (headBytes < 0)
            return bytes.Length < MaxBytes && !HasBareLineFeed(bytes) ? Http1Start.Unfinished : Http1Start.Other;
        ReadOnlySpan<byte> head = bytes[..headBytes];
        int lineBytes = head.IndexOf(LineEnd);
        // RFC 9112 §3.
        if (lineBytes < 0 || !TryReadRequestLine(head[..lineBytes], out string method, out string target))
            return Http1Start.Other;
        var fields = new Fields();
        for (ReadOnlySpan<byte> rest = head[(lineBytes + LineEnd.Length)..]; !rest.IsEmpty;)
        {
            int end = rest.IndexOf(LineEnd);
            if (!fields.TryAdd(end < 0 ? rest : rest[..end]))
                return Http1Start.Other;
            rest = end < 0 ? [] : rest[(end + LineEnd.Length)..];
        }
        // RFC 9112 §6.3; §3.2: exactly one Host.
        bool isLengthRight = method is "PUT" or "POST" ? fields.BodyBytes >= 0 : fields.BodyBytes <= 0;
        if (fields.Hosts != 1 || !isLengthRight)
            return Http1Start.Other;
        int bodyStart = headBytes + 2 * LineEnd.Length;
        length = bodyStart + Math.Max(fields.BodyBytes, 0);
        if (length > MaxBytes)
            return Http1Start.Other;
        if (length > bytes.Length)
            return Http1Start.Unfinished;
        request = new QuickRequest(method, target, fields.HasForm, bytes[bodyStart..length]);
        return Http1Start.Quick;
    }

    /// <summary>Kestrel and Go take it for the end of a line (RFC 9112 §2.2), so the head may be complete.</summary>
    private static bool HasBareLineFeed(ReadOnlySpan<byte> bytes) => bytes.Count((byte)'\n') != bytes.Count(LineEnd);

    private static bool TryReadRequestLine(ReadOnlySpan<byte> line, out string method, out string target)
    {
        target = "";
        int methodBytes = line.IndexOf((byte)' ');
        method = methodBytes switch
        {
            3 when line.StartsWith("GET"u8) => "GET",
            3 when line.StartsWith("PUT"u8) => "PUT",
            4 when line.StartsWith("POST"u8) => "POST",
            6 when line.StartsWith("DELETE"u8) => "DELETE",
            _ => "",
        };
        ReadOnlySpan<byte> rest = method.Length == 0 ? [] : line[(methodBytes + 1)..];
        if (!rest.EndsWith(" HTTP/1.1"u8))
            return false;
        ReadOnlySpan<byte> middle = rest[..^" HTTP/1.1".Length];
        // RFC 9112 §3.2.1: the usual form of a target.
        if (middle.IsEmpty || middle[0] != '/' || middle.ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            return false;
        target = Encoding.ASCII.GetString(middle);
        return true;
    }

    private ref struct Fields()
    {
        private bool _hasType;

        public int Hosts { get; private set; }

        /// <summary>Negative if the request does not say.</summary>
        public int BodyBytes { get; private set; } = -1;

        public bool HasForm { get; private set; }

        /// <returns>False if the line is broken, or asks for something unusual.</returns>
        public bool TryAdd(ReadOnlySpan<byte> line)
        {
            // RFC 9112 §5.1: no space before the colon; §5.2: no line that continues another one.
            int colon = line.IndexOf((byte)':');
            if (colon <= 0 || line[..colon].ContainsAnyExcept(s_nameBytes) || line.ContainsAnyExceptInRange((byte)' ', (byte)'~'))
                return false;
            ReadOnlySpan<byte> name = line[..colon], value = line[(colon + 1)..].Trim((byte)' ');
            switch (colon)
            {
                case 4 when Is(name, "host"u8):
                    Hosts++;
                    return IsPlainHost(value);
                case 10 when Is(name, "connection"u8):
                    return Is(value, "keep-alive"u8);
                case 12 when Is(name, "content-type"u8) && !_hasType:
                    _hasType = true;
                    HasForm = FormType.Matches(value);
                    return true;
                case 14 when Is(name, "content-length"u8):
                    return TrySetLength(value);
                default:
                    return !IsUnusual(name);
            }
        }

        /// <summary>A name or an IPv4 address, perhaps with a port.</summary>
        private static bool IsPlainHost(ReadOnlySpan<byte> value)
        {
            int colon = value.IndexOf((byte)':');
            ReadOnlySpan<byte> name = colon < 0 ? value : value[..colon], port = colon < 0 ? "0"u8 : value[(colon + 1)..];
            return colon != 0 && !name.ContainsAnyExcept(s_hostBytes)
                && !port.IsEmpty && !port.ContainsAnyExceptInRange((byte)'0', (byte)'9');
        }

        private static bool Is(ReadOnlySpan<byte> name, ReadOnlySpan<byte> other) => Ascii.EqualsIgnoreCase(name, other);

        private static bool IsUnusual(ReadOnlySpan<byte> name) =>
            Is(name, "authorization"u8) || Is(name, "content-type"u8) || Is(name, "expect"u8) || Is(name, "te"u8) || Is(name, "trailer"u8)
            || Is(name, "transfer-encoding"u8) || Is(name, "upgrade"u8) || IsOfBrowser(name);

        /// <summary>These are <see cref="Networking.BrowserRequest.Marks"/>.</summary>
        private static bool IsOfBrowser(ReadOnlySpan<byte> name) =>
            Is(name, "origin"u8) || Is(name, "sec-fetch-site"u8) || Is(name, "accept-language"u8);

        private bool TrySetLength(ReadOnlySpan<byte> value)
        {
            // Checked before parsing, because the parser accepts a sign.
            if (BodyBytes >= 0 || value.Length is 0 or > 9 || value.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
                return false;
            BodyBytes = Utf8Parser.TryParse(value, out int bytes, out _) ? bytes : -1;
            return BodyBytes >= 0;
        }
    }
}
