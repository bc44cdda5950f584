using System.Globalization;
using System.Net;
using Etcd.Networking.Sockets;

namespace Etcd.Networking.Dialling;

/// <summary>The proxy that <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c> and <c>NO_PROXY</c> name, in either case, by Go's rules.</summary>
/// <remarks>.NET's own rules differ: it sends requests for 127.0.0.1 to the proxy, obeys <c>ALL_PROXY</c>, and knows neither address ranges
/// nor bare domains in <c>NO_PROXY</c>.</remarks>
/// <param name="isLocal">Further addresses that are reached without a proxy, such as unix sockets.</param>
/// <param name="variables">Null: those of this process.</param>
public sealed class EnvironmentProxy(Func<Uri, bool>? isLocal = null, Func<string, string?>? variables = null) : IWebProxy, ICredentials
{
    /// <summary>The proxy for services other than etcd. As in curl, <c>ALL_PROXY</c> stands in for a variable that is not set.</summary>
    public static EnvironmentProxy ForServices { get; } = new(variables: Environment.GetEnvironmentVariable) { ObeysAllProxy = true };

    public ICredentials? Credentials
    {
        get => LeavesToSystem ? HttpClient.DefaultProxy.Credentials : this;
        set => throw new NotSupportedException("credentials come with the proxy's address");
    }

    private bool ObeysAllProxy { get; init; }

    /// <summary>Without variables, a proxy that the program or the desktop has set counts.</summary>
    private bool LeavesToSystem => variables is null && (Read("HTTP_PROXY") + Read("HTTPS_PROXY") + Read("ALL_PROXY")).Length == 0;

    public Uri? GetProxy(Uri destination) => LeavesToSystem
        ? HttpClient.DefaultProxy.GetProxy(destination)
        : Address(destination.Scheme == Uri.UriSchemeHttps ? "HTTPS_PROXY" : "HTTP_PROXY") ?? (ObeysAllProxy ? Address("ALL_PROXY") : null);

    public bool IsBypassed(Uri host)
    {
        _ = HostAddresses.TryParse(host.Host, out IPAddress? address);
        if (host.IsLoopback || (address is not null && (IPAddress.IsLoopback(address) || HostAddresses.IsWildcard(address))))
            return true;
        return isLocal?.Invoke(host) == true || (LeavesToSystem
            ? HttpClient.DefaultProxy.IsBypassed(host)
            : GetProxy(host) is null || Read("NO_PROXY").Split(',').Any(entry => Covers(entry.Trim(), host, address)));
    }

    /// <param name="uri">The proxy's.</param>
    public NetworkCredential? GetCredential(Uri uri, string authType)
    {
        Uri? proxy = new[] { uri, Address("HTTPS_PROXY"), Address("HTTP_PROXY"), Address("ALL_PROXY") }
            .FirstOrDefault(each => each is { UserInfo.Length: > 0 } && each.Authority == uri.Authority);
        return proxy?.UserInfo.Split(':', 2) is [var user, .. var password]
            ? new NetworkCredential(Uri.UnescapeDataString(user), Uri.UnescapeDataString(string.Concat(password)))
            : null;
    }

    /// <summary>An entry is <c>*</c>, a range, or an address or domain with an optional port. A leading dot leaves out the domain
    /// itself.</summary>
    private static bool Covers(string entry, Uri target, IPAddress? address)
    {
        if (entry == "*")
            return true;
        if (entry.Split('/') is [var first, _])
        {
            // IPNetwork alone would also take a short form such as 10/8, which Go ignores.
            return address is not null && HostAddresses.TryParse(first, out _)
                && IPNetwork.TryParse(entry, out IPNetwork range) && range.Contains(address);
        }
        int colon = entry.LastIndexOf(':');
        if (colon >= 0 && (entry.IndexOf(':') == colon || entry[colon - 1] == ']'))
        {
            if (entry[(colon + 1)..] != target.Port.ToString(CultureInfo.InvariantCulture))
                return false;
            entry = entry[..colon];
        }
        if (HostAddresses.TryParse(entry, out IPAddress? named))
            return named.Equals(address);
        string domain = entry.StartsWith("*.", StringComparison.Ordinal) ? entry[1..] : entry;
        return domain.Length > 0 && (target.IdnHost.Equals(domain, StringComparison.OrdinalIgnoreCase)
            || target.IdnHost.EndsWith(domain[0] == '.' ? domain : "." + domain, StringComparison.OrdinalIgnoreCase));
    }

    private Uri? Address(string variable) => Read(variable) is { Length: > 0 } text
        && Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out Uri? proxy)
            ? proxy
            : null;

    private string Read(string name)
    {
        Func<string, string?> read = variables ?? Environment.GetEnvironmentVariable;
        return read(name)?.Trim() is { Length: > 0 } value ? value : read(name.ToLowerInvariant())?.Trim() ?? "";
    }
}
