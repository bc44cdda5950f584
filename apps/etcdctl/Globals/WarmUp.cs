using Etcd.Client;
using Etcd.Cryptography;

namespace Etcdctl.Globals;

/// <summary>Sets up on another thread what the first call needs, while the main thread loads OpenSSL and reads the certificates.</summary>
internal static class WarmUp
{
    private static int s_hasStarted;

    public static void Start()
    {
        if (Environment.ProcessorCount == 1 || Interlocked.Exchange(ref s_hasStarted, 1) == 1)
            return;
        _ = Task.Run(static () =>
        {
            // For its first call, gRPC's library initialises itself, and the runtime builds many generic types.
            var client = new EtcdClient(new EtcdClientOptions
            {
                Endpoints = ["localhost:2379"],
                ConfigureChannel = static channel => channel.HttpHandler = new NoNetwork(),
            });
            _ = client.Kv.RangeAsync("key", CancellationToken.None);
            // For its first TLS context, OpenSSL looks up all of its algorithms.
            _ = OpenSslLibrary.SecurityLevel;
        });
    }

    /// <summary>Sends nothing, and never responds.</summary>
    private sealed class NoNetwork : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously).Task;
    }
}
