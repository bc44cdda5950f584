using Etcd.Client;

namespace Etcd.Testing;

/// <summary>An etcd for a test: real members in this process, on free ports of the loopback address, with their data in a folder that is deleted with them.</summary>
/// <remarks><para>Each test may have its own, side by side with others. A server that several tests share belongs into a fixture.</para>
/// <para>Members do not wait for the disk (<c>--unsafe-no-fsync</c>), so a test measures nothing that has to do with it.</para></remarks>
/// <example><code>
/// await using var etcd = await EtcdTestServer.StartAsync();
/// using var client = new EtcdClient(etcd.Endpoint);
/// </code></example>
public sealed class EtcdTestServer : IAsyncDisposable
{
    private readonly TestFolder _folder;
    private readonly TestMember[] _members;
    private readonly TestCertificates? _certificates;

    private EtcdTestServer(TestFolder folder, TestMember[] members, TestCertificates? certificates) =>
        (_folder, _members, _certificates) = (folder, members, certificates);

    /// <summary>The address of the first member, for <see cref="EtcdClient"/> and any other client.</summary>
    public string Endpoint => _members[0].Endpoint;

    /// <summary>The addresses of all members, stopped ones as well.</summary>
    public IReadOnlyList<string> Endpoints => [.. _members.Select(static member => member.Endpoint)];

    /// <summary>All members, and with TLS the files of <see cref="CertificateFiles"/>: what <see cref="EtcdClientOptions.Parse"/> reads.</summary>
    public string ConnectionString
    {
        get
        {
            string hosts = string.Join(',', _members.Select(static member => member.Address));
            return _certificates is null
                ? $"etcd://{hosts}"
                : $"etcd://{hosts}?ca={Escape(_certificates.Authority)}&cert={Escape(_certificates.Client)}&key={Escape(_certificates.ClientKey)}";

            static string Escape(string path) => Uri.EscapeDataString(path);
        }
    }

    /// <summary>The files that a client needs, as PEM; null without TLS.</summary>
    public TestCertificates? CertificateFiles => _certificates;

    /// <summary>Starts one member in clear text.</summary>
    public static Task<EtcdTestServer> StartAsync(CancellationToken cancellationToken = default) => StartAsync(new EtcdTestServerOptions(), cancellationToken);

    /// <summary>Starts a server and returns when it serves.</summary>
    /// <exception cref="Etcd.Server.Boot.BootException">A member cannot start; says why.</exception>
    public static async Task<EtcdTestServer> StartAsync(EtcdTestServerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Members, 1, nameof(options));
        const int Attempts = 5;
        for (int attempt = 1; ; attempt++)
        {
            var folder = new TestFolder();
            TestCertificates? certificates = options.Tls ? TestCertificates.WriteTo(folder.Path) : null;
            TestMember[] members = TestMember.Plan(options, folder.Path, certificates);
            var server = new EtcdTestServer(folder, members, certificates);
            try
            {
                await server.StartAllAsync(cancellationToken).ConfigureAwait(false);
                return server;
            }
            catch (Exception problem)
            {
                await server.DisposeAsync().ConfigureAwait(false);
                // Between the choice of a port and its use, another process may have taken it.
                if (attempt == Attempts || !TestPorts.IsTaken(problem))
                    throw;
            }
        }
    }

    /// <summary>A new client of all members, with the certificates if there are any.</summary>
    public EtcdClient CreateClient() => new(EtcdClientOptions.Parse(ConnectionString));

    /// <summary>Stops one member as <c>SIGTERM</c> does. Its connections end, its address refuses new ones, and its data stays.</summary>
    /// <param name="index">From 0 on, in the order of <see cref="Endpoints"/>.</param>
    public Task StopMemberAsync(int index) => _members[index].StopAsync();

    /// <summary>Starts a stopped member again, with its data and at its old address. Does nothing if it runs.</summary>
    /// <param name="index">From 0 on, in the order of <see cref="Endpoints"/>.</param>
    /// <param name="cancellationToken">Ends the wait for a cluster that has too few members to elect a leader.</param>
    public Task StartMemberAsync(int index, CancellationToken cancellationToken = default) => _members[index].StartAsync(cancellationToken);

    /// <summary>Stops all members and starts them again. Keys, leases and users are what they were.</summary>
    public async Task RestartAsync(CancellationToken cancellationToken = default)
    {
        await Task.WhenAll(_members.Select(static member => member.StopAsync())).ConfigureAwait(false);
        await StartAllAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Stops the members and deletes their data. Starts that are under way, and later ones, throw
    /// <see cref="ObjectDisposedException"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_members.Select(static member => member.CloseAsync())).ConfigureAwait(false);
        _folder.Delete();
    }

    private async Task StartAllAsync(CancellationToken cancellationToken)
    {
        // A member is started when its cluster has a leader. If one fails, the others would wait for it for ever.
        using var start = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] starts = [.. _members.Select(member => member.StartAsync(start.Token))];
        await foreach (Task each in Task.WhenEach(starts).ConfigureAwait(false))
        {
            if (each.IsCompletedSuccessfully)
                continue;
            await start.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(starts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await each.ConfigureAwait(false); // The first that failed says why.
        }
    }
}
