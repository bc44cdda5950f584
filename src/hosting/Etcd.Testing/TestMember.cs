using System.Globalization;
using Etcd.Foundation.Logging;
using Etcd.Hosting;
using Etcd.Hosting.Configuration;

namespace Etcd.Testing;

/// <summary>One member of a test server: its settings stay the same when it is stopped and started.</summary>
internal sealed class TestMember
{
    private const string Host = "127.0.0.1";

    // A write-ahead log has two files of this size from its start.
    private const long LogFileBytes = 2 << 20;

    private readonly ServerOptions _options;
    private readonly Logger _log;
    private readonly SemaphoreSlim _gate = new(1);
    private readonly CancellationTokenSource _closed = new();
    private EtcdServer? _server;

    private TestMember(ServerOptions options, Logger log) => (_options, _log) = (options, log);

    /// <summary>With its scheme.</summary>
    public string Endpoint => _options.ListenClientUrls[0].GetLeftPart(UriPartial.Authority);

    /// <summary>Without it.</summary>
    public string Address => _options.ListenClientUrls[0].Authority;

    public static TestMember[] Plan(EtcdTestServerOptions wanted, string folder, TestCertificates? certificates)
    {
        string[] names = [.. Enumerable.Range(1, wanted.Members).Select(static number => string.Create(CultureInfo.InvariantCulture, $"m{number}"))];
        Uri[] peers = [.. names.Select(static _ => new Uri($"http://{Host}:{TestPorts.Next()}"))];
        string cluster = string.Join(',', names.Zip(peers, static (name, url) => $"{name}={url.GetLeftPart(UriPartial.Authority)}"));
        Logger log = wanted.Log is { } write ? new Logger(new LineSink(write), LogLevel.Info, TimeProvider.System) : Logger.None;
        return [.. names.Zip(peers, (name, peer) => new TestMember(NewOptions(wanted, name, peer, cluster, Path.Combine(folder, name), certificates), log.For(name)))];
    }

    /// <summary>Returns when the member serves; at once if it does.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _closed.Token);
            _server ??= await EtcdServer.StartAsync(_options, _log, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException ended) when (_closed.IsCancellationRequested)
        {
            throw new ObjectDisposedException($"the {nameof(EtcdTestServer)} has been disposed", ended);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Does nothing if the member does not run.</summary>
    public async Task StopAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        try
        {
            if (_server is not null)
                await _server.DisposeAsync().ConfigureAwait(false);
            _server = null;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Stops the member for good, also while it starts.</summary>
    public async Task CloseAsync()
    {
        await _closed.CancelAsync().ConfigureAwait(false);
        await StopAsync().ConfigureAwait(false);
    }

    private static ServerOptions NewOptions(EtcdTestServerOptions wanted, string name, Uri peer, string cluster, string folder, TestCertificates? certificates)
    {
        var client = new Uri($"{(certificates is null ? "http" : "https")}://{Host}:{TestPorts.Next()}");
        var options = new ServerOptions
        {
            Member =
            {
                Name = name,
                DataDirectory = folder,
                InitialCluster = cluster,
                UnsafeNoFsync = true,
                BcryptCost = 4, // The least. Passwords of tests need no protection, and each log-in would take a twentieth of a second.
                HeartbeatInterval = TimeSpan.FromMilliseconds(50),
            },
            ListenPeerUrls = [peer],
            InitialAdvertisePeerUrls = [peer],
            ListenClientUrls = [client],
            AdvertiseClientUrls = [client],
            // Members of one process need no time to reach each other. The election timeout is long enough for a busy machine.
            ElectionTimeout = TimeSpan.FromMilliseconds(500),
        };
        options.Member.WalSegmentBytes = LogFileBytes;
        options.Member.LeaseClock = wanted.Clock;
        if (certificates is not null)
        {
            options.ClientTls.Settings.CertFile = certificates.Server;
            options.ClientTls.Settings.KeyFile = certificates.ServerKey;
            options.ClientTls.Settings.ClientCertAuth = wanted.RequiresClientCertificate;
            if (wanted.RequiresClientCertificate) // With this file alone, etcd wants a certificate of every client.
                options.ClientTls.Settings.TrustedCaFile = certificates.Authority;
        }
        return options;
    }
}
