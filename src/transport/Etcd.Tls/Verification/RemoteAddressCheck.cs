using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Tls.Verification;

/// <summary>Whether a peer connects from an address or name in its certificate (docs/formats/peer.md#addresses-in-certificates).</summary>
/// <remarks>A stolen peer certificate is of no use from another machine. One without addresses and names is accepted.</remarks>
internal sealed class RemoteAddressCheck(INameLookup lookup, ListenerKind kind = ListenerKind.Peer)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Null if it may connect.</summary>
    public async ValueTask<TlsRefusal?> CheckAsync(X509Certificate2 certificate, IPAddress remote, CancellationToken cancellationToken)
    {
        if (CertificateFields.Of(certificate) is not { } fields)
            return new TlsRefusal(TlsRule.Certificate, CertificateFiles.Malformed, "", "issue the certificate again");
        AlternativeNames names = AlternativeNames.Of(certificate);
        IPAddress address = remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote;
        if (names.Addresses.Count == 0 && names.Dns.Count == 0)
            return null;
        if (names.Addresses.Contains(address))
            return null;
        if (names.Dns.Count == 0)
            return Refuse(fields.HostProblem(address.ToString()) ?? "", certificate, address);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(s_patience);
        if (await HasReverseNameAsync(address, names.Dns, patience.Token))
            return null;
        (bool isFound, string problem) = await HasForwardAddressAsync(address, names.Dns, patience.Token);
        string quoted = string.Join(' ', names.Dns.Select(static name => $"\"{name}\""));
        return isFound ? null : Refuse($"tls: \"{address}\" does not match any of DNSNames [{quoted}]{problem}", certificate, address);
    }

    private TlsRefusal Refuse(string error, X509Certificate2 certificate, IPAddress address) => new(
        TlsRule.RemoteAddress, error, kind == ListenerKind.Peer ? "--peer-skip-client-san-verification" : "",
        $"issue that {(kind == ListenerKind.Peer ? "member" : "client")}'s certificate with {address} among its alternative names, "
        + $"or with a name whose DNS entry is {address}", certificate);

    private async ValueTask<bool> HasReverseNameAsync(IPAddress address, IReadOnlyList<string> allowed, CancellationToken cancellationToken)
    {
        try
        {
            IReadOnlyList<string> names = await lookup.NamesAsync(address, cancellationToken);
            return names.Any(name => allowed.Any(pattern => Matches(pattern, name.TrimEnd('.'))));
        }
        catch (Exception unknown) when (unknown is SocketException or OperationCanceledException)
        {
            return false; // Many addresses have no name; the names may still lead to the address.
        }
    }

    private async ValueTask<(bool IsFound, string Problem)> HasForwardAddressAsync(IPAddress address, IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        string problem = "";
        foreach (string name in names.Where(HostNames.CanBeLookedUp))
        {
            try
            {
                IReadOnlyList<IPAddress> addresses = await lookup.AddressesAsync(name, cancellationToken);
                if (addresses.Any(found => (found.IsIPv4MappedToIPv6 ? found.MapToIPv4() : found).Equals(address)))
                    return (true, "");
            }
            catch (Exception unknown) when (unknown is SocketException or OperationCanceledException)
            {
                problem = $" (lookup {name}: {(unknown is SocketException ? "no such host" : "i/o timeout")})";
            }
        }
        return (false, problem);
    }

    // Compat: the part after the star may be preceded by anything (etcd, client/pkg/transport/listener_tls.go).
    private static bool Matches(string pattern, string name) =>
        string.Equals(pattern, name, StringComparison.OrdinalIgnoreCase)
        || (pattern.StartsWith("*.", StringComparison.Ordinal) && name.EndsWith(pattern[1..], StringComparison.OrdinalIgnoreCase));
}
