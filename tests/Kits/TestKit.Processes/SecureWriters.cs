using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.TestKit.Processes;

/// <summary>Writers of a cluster with mutual TLS, each with a certificate of its own. No write may fail, and none is repeated.</summary>
/// <remarks>Two kinds: clients that keep their connections, and curl, which makes a new one for every request.</remarks>
public sealed class SecureWriters : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly string[] _endpoints;
    private readonly string _trustedFile;
    private readonly Task[] _writers;
    private readonly int[] _writes;

    /// <param name="endpoints">Every writer goes round all of them.</param>
    /// <param name="trustedFile">The CAs that the writers trust.</param>
    /// <param name="kept">One writer with standing connections for each.</param>
    /// <param name="fresh">One writer with new connections for each. It is looked at for every request: put another certificate in to change it.</param>
    public SecureWriters(string[] endpoints, string trustedFile, TestPair[] kept, TestPair[] fresh)
    {
        (_endpoints, _trustedFile, _writes) = (endpoints, trustedFile, new int[kept.Length + fresh.Length]);
        _writers =
        [
            .. kept.Select((pair, writer) => Task.Run(() => WriteOnStandingConnectionsAsync(pair, writer))),
            .. fresh.Select((_, writer) => Task.Run(() => WriteOnNewConnectionsAsync(() => fresh[writer], kept.Length + writer))),
        ];
    }

    /// <summary>What a client that trusts <paramref name="trustedFile"/> and shows <paramref name="pair"/> needs to connect.</summary>
    public static SslClientAuthenticationOptions Tls(string trustedFile, TestPair pair)
    {
        var chain = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chain.CustomTrustStore.ImportFromPemFile(trustedFile);
        return new SslClientAuthenticationOptions { CertificateChainPolicy = chain, ClientCertificateContext = SslStreamCertificateContext.Create(pair.Load(), null, offline: true) };
    }

    /// <summary>One write over a connection of its own, by curl.</summary>
    /// <returns>The answer's headers and trailers; <c>grpc-status: 0</c> among them says that the write is done.</returns>
    public static async Task<ToolResult> PutByCurlAsync(string endpoint, string trustedFile, TestPair pair, string key)
    {
        byte[] put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("v") }.ToByteArray();
        // One gRPC frame: not compressed, length, message. All of it is below 128, so it is the same as text.
        string frame = "\0\0\0\0" + (char)put.Length + Encoding.ASCII.GetString(put);
        // On a thread of its own: waiting for a process must not take the other writers' threads away.
        return await Task.Factory.StartNew(() => RealTool.Run(
            RealTool.Require("curl", "curl"),
            [
                "-sS", "--http2", "--max-time", "20", "--cacert", trustedFile, "--cert", pair.Cert, "--key", pair.Key, "-D", "-", "-o", "/dev/null",
                "-H", "content-type: application/grpc", "-H", "te: trailers", "--data-binary", "@-", $"https://{endpoint}/etcdserverpb.KV/Put",
            ],
            frame), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Waits until every writer has done one more write, so that whatever was under way before is done; fails at the first that failed.</summary>
    public async Task WaitForEachAsync()
    {
        int[] before = [.. _writes];
        for (int writer = 0; writer < _writes.Length; writer++)
        {
            await Wait.UntilAsync(
                () => !_failures.IsEmpty || Volatile.Read(ref _writes[writer]) > before[writer], $"progress of writer {writer}", ToString);
            Assert.True(_failures.IsEmpty, $"{this}\n{string.Join('\n', _failures)}");
        }
    }

    public override string ToString() => $"{_writes.Sum()} writes of {_writes.Length} writers, {_failures.Count} failed";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
        _stop.Dispose();
    }

    private async Task WriteOnStandingConnectionsAsync(TestPair pair, int writer)
    {
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [.. _endpoints.Select(static endpoint => "https://" + endpoint)], Tls = Tls(_trustedFile, pair) });
        for (int number = 0; !_stop.IsCancellationRequested; number++)
        {
            try
            {
                await client.Kv.PutAsync($"{writer}/{number % 10}", "v", CancellationToken.None);
                Interlocked.Increment(ref _writes[writer]);
            }
            catch (EtcdClientException failure)
            {
                Report(writer, failure.ToString());
            }
        }
    }

    private async Task WriteOnNewConnectionsAsync(Func<TestPair> pair, int writer)
    {
        for (int number = 0; !_stop.IsCancellationRequested; number++)
        {
            string endpoint = _endpoints[number % _endpoints.Length];
            ToolResult answer = await PutByCurlAsync(endpoint, _trustedFile, pair(), $"{writer}");
            if (answer.ExitCode == 0 && answer.Output.Contains("grpc-status: 0", StringComparison.Ordinal))
                Interlocked.Increment(ref _writes[writer]);
            else
                Report(writer, $"curl to {endpoint}: {answer.ExitCode} {answer.Error} {answer.Output}");
        }
    }

    private void Report(int writer, string what) => _failures.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} writer {writer}: {what}");
}
