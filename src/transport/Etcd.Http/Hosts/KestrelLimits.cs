using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Http;

/// <summary>Turns our limits into Kestrel's, which serves HTTP/1.1. Those of HTTP/2 are in <see cref="ConnectionMux"/>.</summary>
internal static class KestrelLimits
{
    // Not Timeout.InfiniteTimeSpan: Kestrel 10 adds to it, and the sum overflows into the past.
    private static readonly TimeSpan s_never = TimeSpan.FromDays(3650);

    public static void Apply(KestrelServerOptions kestrel, HttpLimits own)
    {
        KestrelServerLimits limits = kestrel.Limits;
        limits.RequestHeadersTimeout = own.HeaderTimeout;
        limits.MaxRequestHeadersTotalSize = own.MaxHeaderBytes;
        // Clients keep idle connections for days.
        limits.KeepAliveTimeout = s_never;
        // A watcher may read nothing for any time.
        limits.MinResponseDataRate = null;
    }
}
