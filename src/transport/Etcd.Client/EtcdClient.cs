using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Names;
using Etcd.Client.Connections;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>A client of an etcd cluster (v3 API).</summary>
/// <remarks>Thread-safe; create one per cluster and keep it. It connects when it is first used. Calls wait while no member can be reached,
/// until their time limit or cancellation. Every failed call is an <see cref="EtcdClientException"/>.</remarks>
public sealed class EtcdClient : IEtcdClient, IDisposable
{
    private readonly IConnection _connection;
    private readonly EtcdClientOptions? _options;

    /// <exception cref="FormatException">An endpoint is not an address, or there are no endpoints.</exception>
    public EtcdClient(EtcdClientOptions options)
        : this(Connect(options)) => _options = options;

    /// <summary>A client with the default options, or with those of a connection string.</summary>
    /// <param name="endpoints">See <see cref="EtcdClientOptions.Endpoints"/>; or one text for <see cref="EtcdClientOptions.Parse"/>.</param>
    public EtcdClient(params string[] endpoints)
        : this(endpoints is [var text] && text.StartsWith("etcd://", StringComparison.Ordinal) ? EtcdClientOptions.Parse(text) : new() { Endpoints = endpoints })
    {
    }

    /// <summary>A client of a server in the same process, for the Lock and Election services that the server offers.</summary>
    public EtcdClient(ICallInvoker server)
        : this(new InProcessConnection(server))
    {
    }

    private EtcdClient(IConnection connection)
    {
        _connection = connection;
        Lease = new LeaseClient(connection);
        Kv = new KvClient(connection, Lease);
        Watch = new WatchClient(connection);
        Auth = new AuthClient(connection);
        Cluster = new ClusterClient(connection);
        Maintenance = new MaintenanceClient(connection);
    }

    public KvClient Kv { get; }

    public WatchClient Watch { get; }

    public LeaseClient Lease { get; }

    public AuthClient Auth { get; }

    public ClusterClient Cluster { get; }

    public MaintenanceClient Maintenance { get; }

    /// <summary>Calls any method of any gRPC service, on the same connections and with the same rules for retries.</summary>
    /// <remarks>Errors are <see cref="Etcd.Grpc.RpcException"/> here, and <see cref="EtcdClientOptions.Prefix"/> does not apply.</remarks>
    public ICallInvoker Invoker => _connection.WithoutPrefix;

    /// <summary>The members this client talks to.</summary>
    public IReadOnlyList<string> Endpoints => _connection.Endpoints;

    IKvClient IEtcdClient.Kv => Kv;

    ILeaseClient IEtcdClient.Lease => Lease;

    internal string Prefix => _options?.Prefix ?? "";

    internal bool HasCredentials => _connection.HasCredentials;

    internal bool HasLoggedIn => HasCredentials && _connection.Token is not null;

    /// <inheritdoc cref="WatchClient.WatchKeyAsync"/>
    public IAsyncEnumerable<KeyChange> WatchKeyAsync(string key, CancellationToken cancellationToken = default) => Watch.WatchKeyAsync(key, cancellationToken);

    /// <inheritdoc cref="WatchClient.WatchPrefixAsync"/>
    public IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix, CancellationToken cancellationToken = default) =>
        Watch.WatchPrefixAsync(prefix, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<KeyChange> WatchFromAsync(KeyRange range, long startRevision, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(startRevision);
        return Watch.ChangesAsync(range, new WatchOptions { StartRevision = startRevision }, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<IEtcdLock> LockAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default) =>
        await new LockQueue(this, name, options ?? new()).AcquireAsync(cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<IEtcdLock?> TryLockAsync(
        string name, TimeSpan timeout = default, LockOptions? options = null, CancellationToken cancellationToken = default) =>
        await new LockQueue(this, name, options ?? new()).TryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task RunAsLeaderAsync(
        string name, Func<IEtcdOwnership, CancellationToken, Task> work, LeaderOptions? options = null,
        CancellationToken cancellationToken = default) =>
        Leadership.RunAsync(this, name, work, options ?? new(), cancellationToken);

    /// <inheritdoc/>
    public Task<string?> GetLeaderAsync(string name, CancellationToken cancellationToken = default) =>
        Leadership.FindAsync(this, name, cancellationToken);

    /// <summary>Fetches the auth token now instead of with the first call, to see early whether the credentials are good.</summary>
    public Task AuthenticateAsync(CancellationToken cancellationToken = default) =>
        Calls.TranslateAsync(_connection.EnsureTokenAsync(cancellationToken));

    /// <summary>Replaces the members by those the cluster lists.</summary>
    /// <remarks>Unlike <see cref="EtcdClientOptions.AutoSyncInterval"/>, it does not check that the client can reach them.</remarks>
    public async Task SyncEndpointsAsync(CancellationToken cancellationToken = default)
    {
        MemberListResponse members = await Cluster.ListAsync(isSerializable: false, cancellationToken).ConfigureAwait(false);
        // A learner serves next to nothing, and a member that has not started has no client URL.
        string[] endpoints = [.. members.Members.Where(member => !member.IsLearner).SelectMany(member => member.ClientURLs)];
        if (endpoints.Length > 0)
            _connection.ReplaceEndpoints(endpoints);
    }

    public void Dispose() => _connection.Dispose();

    /// <summary>The user that the credentials or the certificate name; null if there is none, or a supplied token names it.</summary>
    internal string? FindUserName()
    {
        if (_options is not { AuthToken: null })
            return null;
        X509Certificate2? certificate = _options.Tls?.ClientCertificateContext?.TargetCertificate
            ?? _options.Tls?.ClientCertificates?.OfType<X509Certificate2>().FirstOrDefault();
        return _options.Credentials?.UserName
            ?? (certificate is null ? null : DistinguishedNames.CommonNameOf(certificate.SubjectName.RawData));
    }

    private static IConnection Connect(EtcdClientOptions options)
    {
        var connection = new BalancedConnection(options, TimeProvider.System);
        return string.IsNullOrEmpty(options.Prefix)
            ? connection
            : new PrefixedConnection(connection, new KeySpace(Encoding.UTF8.GetBytes(options.Prefix)));
    }
}
