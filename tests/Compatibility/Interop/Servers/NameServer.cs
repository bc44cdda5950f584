using System.Net;
using Etcd.TestKit;

namespace Interop.Servers;

/// <summary>A name server for Go's resolver, which asks only port 53. Each gets an address of its own in 127.0.0.0/8.</summary>
internal static class NameServer
{
    public static DnsServer Start()
    {
        RealTool.RequirePrivileges("only root may listen on port 53");
        byte[] address = [127, (byte)Random.Shared.Next(1, 255), (byte)Random.Shared.Next(256), (byte)Random.Shared.Next(1, 255)];
        return new DnsServer(new IPEndPoint(new IPAddress(address), 53));
    }
}
