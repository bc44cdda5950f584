using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>Tells this user's page from everything else that reaches the local port. Thread-safe.</summary>
/// <remarks>The address has a ticket, which the page exchanges once for the secret (<c>web/console/src/relay.ts</c>), so an address in a
/// history or a process list is worthless afterwards. The secret is not a cookie: browsers send those to every port of a host, also to
/// one of another user.</remarks>
/// <param name="onUsed">Gets the next address.</param>
internal sealed class PageAccess(int port, Action<string> onUsed)
{
    /// <summary>In a request it has the ticket or the secret. In a response it tells the page that etcdctl serves it.</summary>
    public const string Header = "Etcdctl-Console";

    private readonly string _host = new Uri($"http://127.0.0.1:{port}").Authority;
    private readonly string _secret = NewSecret();
    private readonly Lock _lock = new();
    private volatile string _ticket = NewSecret();

    public string Address => $"http://{_host}/console/#ticket={_ticket}";

    /// <summary>False for a page of another origin, also if its name now resolves to this machine (DNS rebinding).</summary>
    public bool IsOwnOrigin(HttpListenerRequest request) => request.Headers["Host"] == _host
        && (request.Headers["Origin"] is not { } origin || origin == $"http://{_host}"
            || request.Headers["Sec-Fetch-Site"] == "same-origin");

    public bool HasSecret(HttpListenerRequest request) => Brings(request, _secret);

    /// <returns>The secret; null if the request does not have the current ticket.</returns>
    public string? Redeem(HttpListenerRequest request)
    {
        lock (_lock)
        {
            if (!Brings(request, _ticket))
                return null;
            _ticket = NewSecret();
        }
        onUsed(Address);
        return _secret;
    }

    private static bool Brings(HttpListenerRequest request, string wanted) => CryptographicOperations.FixedTimeEquals(
        MemoryMarshal.AsBytes(request.Headers[Header].AsSpan()), MemoryMarshal.AsBytes(wanted.AsSpan()));

    private static string NewSecret() => Convert.ToHexStringLower(SecureRandom.GetBytes(16));
}
