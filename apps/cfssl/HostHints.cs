using Etcd.Certificates.Verifying;
using Etcd.Foundation.GoText;

namespace Cfssl;

/// <summary>Points out hosts that end up in a certificate as names that no client will ever ask for.</summary>
internal static class HostHints
{
    /// <param name="where">The flag or file that has them.</param>
    public static void Write(CommandContext context, IEnumerable<string>? hosts, string where)
    {
        foreach (string host in hosts ?? [])
        {
            if (Problem(host) is { } problem)
                context.Console.Error.Write($"hint: the host {GoQuote.Of(host)} of {where} matches no server: {problem}\n");
        }
    }

    private static string? Problem(string host) => host switch
    {
        _ when HostNames.TryParseAddress(host, out _) => null,
        _ when host.StartsWith("http://", StringComparison.Ordinal) || host.StartsWith("https://", StringComparison.Ordinal) =>
            "write the name or address without scheme and port",
        // Other URIs and mail addresses name clients.
        _ when host.Contains("://", StringComparison.Ordinal) || host.Contains('@') => null,
        _ when host.Trim().IndexOfAny([',', ';', ' ']) >= 0 => "it looks like a list; give each name separately",
        _ when host.Any(static letter =>
            char.IsWhiteSpace(letter) || char.IsControl(letter) || letter is '"' or '\'' or '\u200b' or '\ufeff') =>
            "remove the blanks, quotes or invisible characters",
        _ when host.Contains('[') || host.Contains('%')
            || (host.Contains(':') && host[^1] is >= '0' and <= '9' && !host.StartsWith("urn:", StringComparison.Ordinal)) =>
            "write the name or address without port, brackets or zone",
        _ when host.Contains('/') => "a certificate cannot name a range; list each address",
        _ when host.Contains('.') && host.All(static letter => char.IsAsciiDigit(letter) || letter is '.' or '*') =>
            "it is not a valid IP address",
        _ => null,
    };
}
