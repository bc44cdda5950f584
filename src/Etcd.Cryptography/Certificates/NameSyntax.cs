using System.Buffers;

namespace Etcd.Cryptography.Certificates;

/// <summary>Which domains, mailboxes and URIs Go can read in a certificate. All texts are ASCII.</summary>
internal static class NameSyntax
{
    private const string LettersAndDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private static readonly SearchValues<char> s_scheme = SearchValues.Create(LettersAndDigits + "+-.");
    private static readonly SearchValues<char> s_host = SearchValues.Create(LettersAndDigits + "-._~!$&'()*+,;=<>\"");
    private static readonly SearchValues<char> s_user = SearchValues.Create(LettersAndDigits + "-._~!$&'()*+,;=:%@");
    private static readonly SearchValues<char> s_localPart = SearchValues.Create(LettersAndDigits + "!#$%&'*+-/=?^_`{|}~.");

    /// <summary>Null if a label is empty or has a character that no name has.</summary>
    public static string[]? Labels(string domain)
    {
        string[] labels = domain.Length == 0 ? [] : domain.Split('.');
        return labels.Any(static label => label.Length == 0 || label.AsSpan().ContainsAnyExceptInRange('!', '~')) ? null : labels;
    }

    /// <summary>Splits a mailbox (RFC 5321 §4.1.2). Null if it is not one.</summary>
    public static (string LocalPart, string Domain)? ReadMailbox(string text)
    {
        int at = text.LastIndexOf('@');
        if (at <= 0 || Labels(text[(at + 1)..]) is null)
            return null;
        string local = text[..at];
        if (local is ['"', .. var quoted, '"'])
            return (quoted, text[(at + 1)..]);
        return local.AsSpan().ContainsAnyExcept(s_localPart) || Labels(local) is null ? null : (local, text[(at + 1)..]);
    }

    /// <summary>Finds the host of a URI or a relative reference (RFC 3986 §4.1). The framework's parser repairs what Go rejects.</summary>
    /// <returns>Without the port; empty if there is none; null if Go cannot read the text.</returns>
    public static string? HostOf(string uri)
    {
        string[] parts = uri.Split('#', 2);
        string rest = parts[0].Split('?')[0];
        if (parts[0].AsSpan().ContainsAnyExceptInRange(' ', '~') || (parts is [_, var fragment] && !HasWholeEscapes(fragment)))
            return null;
        int colon = rest.Split('/')[0].IndexOf(':', StringComparison.Ordinal);
        if (colon >= 0 && (!char.IsAsciiLetter(rest[0]) || rest.AsSpan(0, colon).ContainsAnyExcept(s_scheme)))
            return null;
        rest = rest[(colon + 1)..];
        if (colon >= 0 && !rest.StartsWith('/'))
            return "";
        if (!HasWholeEscapes(rest))
            return null;
        return rest.StartsWith("//", StringComparison.Ordinal) ? HostOfAuthority(rest[2..].Split('/')[0]) : "";
    }

    private static string? HostOfAuthority(string authority)
    {
        int at = authority.LastIndexOf('@');
        string hostAndPort = authority[(at + 1)..];
        int colon = hostAndPort.EndsWith(']') ? -1 : hostAndPort.LastIndexOf(':');
        string host = colon < 0 ? hostAndPort : hostAndPort[..colon];
        bool isHost = host is ['[', .. var address, ']']
            ? address.Contains(':', StringComparison.Ordinal) && HostNames.TryParseAddress(address.Split("%25")[0], out _)
            : !host.AsSpan().ContainsAnyExcept(s_host);
        return isHost && Labels(hostAndPort) is not null && !authority.AsSpan(0, at + 1).ContainsAnyExcept(s_user)
            && (colon < 0 || !hostAndPort.AsSpan(colon + 1).ContainsAnyExceptInRange('0', '9')) ? host : null;
    }

    private static bool HasWholeEscapes(string text) => text.Split('%').Skip(1)
        .All(static rest => rest is [var high, var low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low));
}
