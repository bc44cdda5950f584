using System.Buffers;
using System.Text;

namespace Etcd.Certificates.Verifying;

/// <summary>Which domains, mailboxes and URIs Go can read in a certificate. All texts are ASCII.</summary>
internal static class NameSyntax
{
    private const string LettersAndDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private static readonly SearchValues<char> s_scheme = SearchValues.Create(LettersAndDigits + "+-.");
    private static readonly SearchValues<char> s_host = SearchValues.Create(LettersAndDigits + "-._~!$&'()*+,;=:]<>\"");
    private static readonly SearchValues<char> s_user = SearchValues.Create(LettersAndDigits + "-._~!$&'()*+,;=:%@");
    private static readonly SearchValues<char> s_localPart = SearchValues.Create(LettersAndDigits + "!#$%&'*+-/=?^_`{|}~.");

    /// <summary>False if a label is empty or has a character that no name has. An empty text has no label.</summary>
    public static bool IsDomain(string domain) => domain is not (['.', ..] or [.., '.'])
        && !domain.Contains("..", StringComparison.Ordinal) && !domain.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>Splits a mailbox (RFC 5321 §4.1.2). Null if it is not one.</summary>
    /// <returns>The local part is without its quotes and escapes, so that each mailbox has one spelling.</returns>
    public static (string LocalPart, string Domain)? ReadMailbox(string text)
    {
        bool isQuoted = text.StartsWith('"');
        var local = new StringBuilder();
        int at = isQuoted ? 1 : 0;
        for (; at < text.Length && text[at] != (isQuoted ? '"' : '@'); at++)
        {
            bool isEscaped = text[at] == '\\';
            if (isEscaped && ++at == text.Length)
                return null;
            if (isQuoted
                ? text[at] is '\0' or '\n' or '\r' || (text[at] == '\t' && !isEscaped)
                : !isEscaped && !s_localPart.Contains(text[at]))
                return null;
            local.Append(text[at]);
        }
        string localPart = local.ToString();
        if (!isQuoted && localPart.Split('.').Contains("", StringComparer.Ordinal))
            return null;
        return text[Math.Min(at + (isQuoted ? 1 : 0), text.Length)..] is ['@', .. var domain] && IsDomain(domain)
            ? (localPart, domain) : null;
    }

    /// <summary>Finds the host of a URI or a relative reference (RFC 3986 §4.1). The framework's parser repairs what Go rejects.</summary>
    /// <returns>With the port; empty if there is none; null if Go cannot read the text.</returns>
    public static string? HostOf(string uri)
    {
        string[] parts = uri.Split('#', 2);
        string rest = parts[0].Split('?')[0];
        if (parts[0].AsSpan().ContainsAnyExceptInRange(' ', '~') || (parts is [_, var fragment] && !HasWholeEscapes(fragment)))
            return null;
        int colon = rest.Split('/')[0].IndexOf(':', StringComparison.Ordinal);
        if (colon >= 0 && (!char.IsAsciiLetter(rest[0]) || rest.AsSpan(0, colon).ContainsAnyExcept(s_scheme)))
            return null;
        bool isWeb = rest[..(colon + 1)].ToUpperInvariant() is "HTTP:" or "HTTPS:";
        rest = rest[(colon + 1)..];
        if (colon >= 0 && !rest.StartsWith('/'))
            return "";
        if (!HasWholeEscapes(rest))
            return null;
        return rest.StartsWith("//", StringComparison.Ordinal) ? HostOfAuthority(rest[2..].Split('/')[0], isWeb) : "";
    }

    /// <param name="isWeb">The scheme allows only one colon outside brackets.</param>
    private static string? HostOfAuthority(string authority, bool isWeb)
    {
        int at = authority.LastIndexOf('@');
        string host = authority[(at + 1)..];
        bool isLiteral = host.StartsWith('[');
        int colon = isWeb ? host.IndexOf(':', StringComparison.Ordinal) : host.LastIndexOf(':');
        int end = isLiteral ? host.LastIndexOf(']') + 1 : colon < 0 ? host.Length : colon;
        bool hasGoodPort = host[end..] is "" || (host[end] == ':' && !host.AsSpan(end + 1).ContainsAnyExceptInRange('0', '9'));
        if (!hasGoodPort || authority.AsSpan(0, at + 1).ContainsAnyExcept(s_user)
            || !(isLiteral ? IsAddressLiteral(host[1..(end - 1)]) : HasOnlyHostCharacters(host)))
            return null;
        string unescaped = Uri.UnescapeDataString(host);
        return IsDomain(unescaped) ? unescaped : null;
    }

    /// <summary>An IPv6 address, and perhaps a zone, in which any character of a host may be escaped (RFC 6874).</summary>
    private static bool IsAddressLiteral(string text) => text.Split("%25", 2) is [var address, .. var zone]
        && address.Contains(':', StringComparison.Ordinal) && HostNames.TryParseAddress(address, out _)
        && (zone is not [var name] || (name.Length > 0 && !name.Contains('[', StringComparison.Ordinal) && name.Split("%25")
            .All(static part => !Uri.UnescapeDataString(part).Replace('[', ']').AsSpan().ContainsAnyExcept(s_host))));

    /// <summary>Of the escapes, a host may have only that of the percent sign.</summary>
    private static bool HasOnlyHostCharacters(string host) =>
        !host.Replace("%25", "", StringComparison.Ordinal).AsSpan().ContainsAnyExcept(s_host);

    private static bool HasWholeEscapes(string text) => text.Split('%').Skip(1)
        .All(static rest => rest is [var high, var low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low));
}
