namespace Etcd.Foundation.Logging;

/// <summary>Removes passwords and tokens from texts that others read: log lines, errors, debug pages.</summary>
public static class Secrets
{
    /// <summary>Printed in place of a secret.</summary>
    public const string Hidden = "…";

    private const string Scheme = "://", EndOfHost = "/?# ,\t\n";

    /// <summary>Hides user name and password of every URL in a text.</summary>
    public static string HideLogins(string text)
    {
        int from = text.IndexOf(Scheme, StringComparison.Ordinal);
        while (from >= 0)
        {
            from += Scheme.Length;
            int end = text.AsSpan(from).IndexOfAny(EndOfHost);
            int at = text.AsSpan(from, end < 0 ? text.Length - from : end).LastIndexOf('@');
            if (at >= 0)
                text = text[..from] + Hidden + text[(from + at)..];
            from = text.IndexOf(Scheme, from, StringComparison.Ordinal);
        }
        return text;
    }

    /// <summary>Scheme, host and port of a URL whose path is a secret, as the token of a discovery service is.</summary>
    public static string HidePath(Uri url) => $"{url.Scheme}://{url.Authority}/{Hidden}";
}
