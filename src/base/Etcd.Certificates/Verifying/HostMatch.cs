using System.Net;
using Etcd.Certificates.Names;

namespace Etcd.Certificates.Verifying;

/// <summary>Whether a certificate is good for a host, by the rules of Go's TLS: alternative names only, never the common name.</summary>
public static class HostMatch
{
    public static bool Covers(AlternativeNames names, string host) =>
        HostText.TryParseIp(host, out IPAddress? address) ? names.Addresses.Contains(address) : HostNames.Covers(names.Dns, host);
}
