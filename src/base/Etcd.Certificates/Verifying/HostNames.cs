using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Text;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;

namespace Etcd.Certificates.Verifying;

/// <summary>Whether a certificate is good for a host, by the rules of Go's TLS: alternative names only, never the common name.</summary>
public static class HostNames
{
    /// <param name="names">DNS names of a certificate.</param>
    /// <param name="host">A name, with or without a dot at its end.</param>
    public static bool Covers(IEnumerable<string> names, string host) => names.Any(name => Matches(name, host));

    /// <summary>Reads an address as Go does: dotted decimal IPv4 without leading zeros, or IPv6 without zone and brackets.</summary>
    /// <remarks>The framework is more generous: it takes <c>1</c>, <c>0x7f.1</c> and an address with a port.</remarks>
    public static bool TryParseAddress(string text, [NotNullWhen(true)] out IPAddress? address)
    {
        address = null;
        if (text.Contains(':', StringComparison.Ordinal))
            return IsIPv6(text) && IPAddress.TryParse(text, out address);
        return IsIPv4(text) && IPAddress.TryParse(text, out address);
    }

    /// <summary>Whether Go asks a resolver for it. The C library would also take an empty name, <c>127.1</c>, and one with a zero byte.
    /// </summary>
    public static bool CanBeLookedUp(string name) => TryParseAddress(name, out _)
        || (IsHostName(name.EndsWith('.') ? name[..^1] : name, isPattern: false) && !IPAddress.TryParse(name.TrimEnd('.'), out _)
            && !name.All(static each => each is '.' or (>= '0' and <= '9')));

    /// <returns>Go's text, or null if the certificate is good for the host.</returns>
    internal static string? Problem(CertificateFields certificate, string host)
    {
        host = WithoutBrackets(host);
        AlternativeName[] all = [.. certificate.Extensions.AlternativeNames ?? []];
        string[] names = [.. all.Where(static name => name.Kind == AlternativeName.Dns).Select(static name => name.Text)];
        IPAddress[] addresses = [.. all.Where(static name => name.Kind == AlternativeName.Address).Select(static name => name.ToAddress())];
        bool isAddress = TryParseAddress(host, out IPAddress? address);
        if (address is { IsIPv4MappedToIPv6: true })
            address = address.MapToIPv4();
        if (isAddress ? addresses.Contains(address) : Covers(names, host))
            return null;
        if (certificate.Extensions.AlternativeNames is null && Matches(certificate.Names.CommonName, host))
            return "x509: certificate relies on legacy Common Name field, use SANs instead";
        if (isAddress && addresses.Length == 0)
            return $"x509: cannot validate certificate for {host} because it doesn't contain any IP SANs";
        string valid = isAddress ? string.Join(", ", (object[])addresses) : string.Join(", ", names);
        return valid.Length == 0
            ? $"x509: certificate is not valid for any names, but wanted to match {host}"
            : $"x509: certificate is valid for {valid}, not {host}";
    }

    /// <summary>As in curl, the common name stands in for a certificate that has no DNS name and no address.</summary>
    /// <returns>The name that it stands for, to which constraints apply; null if it does not count for the host.</returns>
    internal static AlternativeName? CommonNameFor(CertificateFields certificate, string host)
    {
        string name = certificate.Names.CommonName;
        if (certificate.Names.Alternative.Any(static one => one.Kind is AlternativeName.Dns or AlternativeName.Address))
            return null;
        if (!TryParseAddress(WithoutBrackets(host), out IPAddress? wanted))
            return Matches(name, host) ? new AlternativeName(AlternativeName.Dns, Encoding.ASCII.GetBytes(name)) : null;
        return TryParseAddress(name, out IPAddress? address) && address.Equals(wanted)
            ? new AlternativeName(AlternativeName.Address, address.GetAddressBytes())
            : null;
    }

    private static string WithoutBrackets(string host) => host is ['[', .. var inner, ']'] && TryParseAddress(inner, out _) ? inner : host;

    private static bool IsIPv4(string text) => text.Split('.') is { Length: 4 } parts && Array.TrueForAll(parts, IsOctet);

    /// <summary>Eight groups, of which <c>::</c> may stand for one or more, and an IPv4 address for the last two.</summary>
    private static bool IsIPv6(string text)
    {
        int last = text.LastIndexOf(':') + 1;
        string[] halves = (IsIPv4(text[last..]) ? text[..last] + "0:0" : text).Split("::");
        string[] groups = [.. halves.Where(static half => half.Length > 0).SelectMany(static half => half.Split(':'))];
        return (halves.Length, groups.Length) is (1, 8) or (2, < 8)
            && Array.TrueForAll(groups, static group => group.Length is > 0 and <= 4 && group.All(char.IsAsciiHexDigit));
    }

    private static bool IsOctet(string part) =>
        part.Length is > 0 and <= 3 && (part.Length == 1 || part[0] != '0') && part.All(char.IsAsciiDigit) && byte.TryParse(part, CultureInfo.InvariantCulture, out _);

    /// <summary>A wildcard stands for exactly one leftmost label (RFC 6125 §6.4.3). Names that no host could have match only as they are.</summary>
    private static bool Matches(string pattern, string host)
    {
        string trimmed = host.EndsWith('.') ? host[..^1] : host;
        if (!IsHostName(pattern, isPattern: true) || !IsHostName(trimmed, isPattern: false))
            return host is not ("" or ".") && Ascii.EqualsIgnoreCase(pattern, host);
        if (!pattern.StartsWith("*.", StringComparison.Ordinal))
            return string.Equals(pattern, trimmed, StringComparison.OrdinalIgnoreCase);
        int dot = trimmed.IndexOf('.', StringComparison.Ordinal);
        return dot > 0 && string.Equals(pattern[1..], trimmed[dot..], StringComparison.OrdinalIgnoreCase);
    }

    private static bool IsHostName(string name, bool isPattern)
    {
        string[] labels = name.Split('.');
        return name != "*" && labels.Skip(isPattern && labels[0] == "*" ? 1 : 0).All(IsLabel);
    }

    private static bool IsLabel(string label) =>
        label.Length > 0 && label[0] != '-' && label.All(static each => char.IsAsciiLetterOrDigit(each) || each is '-' or '_');
}
