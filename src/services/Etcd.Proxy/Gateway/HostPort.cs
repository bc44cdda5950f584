using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Etcd.Proxy.Gateway;

/// <summary>A place on the network as Go writes it: <c>host:port</c>, an IPv6 address in brackets.</summary>
/// <param name="Host">Name or address, without brackets; may be empty.</param>
public sealed record HostPort(string Host, ushort Port)
{
    /// <summary>Reads <c>host:port</c>.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out HostPort? place)
    {
        place = null;
        int colon = text.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            return false;
        string host = text[..colon];
        bool isBracketed = host.StartsWith('[') && host.EndsWith(']');
        if (isBracketed)
            host = host[1..^1];
        if (host.AsSpan().ContainsAny('[', ']', '/') || (host.Contains(':', StringComparison.Ordinal) && !isBracketed))
            return false;
        place = new HostPort(host, port);
        return true;
    }

    /// <summary>As <see cref="TryParse"/>, and a URL counts as its host and port.</summary>
    public static bool TryParseEndpoint(string text, [NotNullWhen(true)] out HostPort? place)
    {
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        string rest = scheme < 0 ? text : text[(scheme + 3)..];
        return TryParse(scheme < 0 ? rest : rest.Split('/', 2)[0], out place);
    }

    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
