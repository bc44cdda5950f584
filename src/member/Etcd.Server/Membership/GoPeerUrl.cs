using System.Text.RegularExpressions;

namespace Etcd.Server.Membership;

/// <summary>The peer URLs that Go's etcd can parse. Its members crash when they apply any other, and again at each start.</summary>
internal static partial class GoPeerUrl
{
    private const string Escape = "%[0-9a-fA-F]{2}", Plain = "-a-zA-Z0-9._~!$&'()*+,;=";
    private const string User = $"([{Plain}:@]|{Escape})*@", Rest = $@"([^%\x00-\x1f\x7f]|{Escape})*";
    private const string Host = $@"(\[(?<address>[0-9a-fA-F:.]+)(%25[{Plain}]+)?\]|[{Plain}\u0080-\uffff]*)";

    /// <param name="url">With a known scheme in lower case.</param>
    /// <param name="byV34">That release wants a host, a port and no path, also for a Unix socket.</param>
    public static bool IsAccepted(string url, bool byV34) => Url().Match(url) is { Success: true, Groups: var parts }
        && (!parts["address"].Success || Uri.CheckHostName(parts["address"].Value) == UriHostNameType.IPv6)
        && (!byV34 || (parts["port"].Success && !parts["path"].Success));

    [GeneratedRegex(
        $@"^[a-z]+:(//({User})?{Host}(?<port>:[0-9]*)?(((?<path>/)|[?#]){Rest})?|(?!//){Rest})\z", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Url();
}
