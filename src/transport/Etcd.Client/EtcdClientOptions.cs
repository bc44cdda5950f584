using System.Net;
using System.Net.Security;
using Etcd.Client.Connections;
using Etcd.Grpc.Client;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;

namespace Etcd.Client;

/// <summary>How a client finds, trusts and talks to a cluster.</summary>
public sealed record EtcdClientOptions
{
    private SslClientAuthenticationOptions? _tls;

    /// <summary>The members: <c>host:port</c>, <c>http://…</c>, <c>https://…</c>, <c>unix:path</c> or <c>unixs:path</c>.</summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    /// <summary>Is put before every key that the client sends, and removed from every key that it returns. Empty: none.</summary>
    /// <remarks>It applies to keys, transactions, watches, locks and elections, and hides all other keys. The permissions of roles, and
    /// calls through <see cref="EtcdClient.Invoker"/>, have whole keys. Revisions and lease IDs are the cluster's.</remarks>
    public string Prefix { get; init; } = "";

    /// <summary>How often the client reads the member list, from its creation on, and adapts its endpoints. Null or zero: never.</summary>
    /// <remarks>It adds a voting member's URL once that has responded for the same cluster. It drops an endpoint that neither responds nor
    /// is a member's URL, and goes on trying those of <see cref="Endpoints"/>.</remarks>
    public TimeSpan? AutoSyncInterval { get; init; }

    /// <summary>Gets a warning when an endpoint is lost, and a line when it responds again or the endpoints change. Null: no log.</summary>
    public ILogger? Logger { get; init; }

    /// <summary>False: a permission error has only the server's text, as Go's client prints it.</summary>
    internal bool NamesDeniedKeys { get; init; } = true;

    /// <summary>TLS for <c>https</c> and <c>unixs</c> endpoints, and for those without a scheme; null: endpoints without a scheme use clear
    /// text.</summary>
    public SslClientAuthenticationOptions? Tls { get => _tls; init => _tls = value; }

    /// <summary>Whether a call waits up to 30 seconds, within its own limit, for a host name that does not exist yet. False: it fails at
    /// once.</summary>
    public bool WaitsForHostNames { get; set; }

    /// <summary>Chooses an HTTP proxy that connections are tunnelled through, such as <see cref="HttpClient.DefaultProxy"/>; null:
    /// none.</summary>
    public IWebProxy? Proxy { get; set; }

    /// <summary>Reads options from a text such as <c>etcd://user:password@m1:2379,m2:2379?ca=ca.pem&amp;timeout=5s</c>.</summary>
    /// <param name="connectionString">After the question mark, <c>ca</c>, <c>cert</c> and <c>key</c> are the files of <see cref="UseTls"/>,
    /// <c>key-password-file</c> is <see cref="KeyPasswordFile"/>, <c>prefix</c> is <see cref="Prefix"/>,
    /// <c>auto-sync</c> is <see cref="AutoSyncInterval"/>,
    /// <c>tls=true</c> uses TLS without them, and <c>timeout</c> is <see cref="RequestTimeout"/>. Special characters are escaped as in URLs.</param>
    /// <exception cref="FormatException">The text does not have this form.</exception>
    /// <inheritdoc cref="UseTls" path="/exception"/>
    public static EtcdClientOptions Parse(string connectionString) => ConnectionString.Parse(connectionString);

    /// <summary>Sets <see cref="Tls"/> from PEM files and returns these options. The files are read now, and again for each new connection if they have
    /// changed.</summary>
    /// <param name="authorityFile">The authorities that may sign the server's certificate; null: those that this machine trusts.</param>
    /// <param name="certificateFile">The client's certificate, with intermediate certificates after it; null: none.</param>
    /// <param name="keyFile">The certificate's private key. If it is encrypted, set <see cref="KeyPasswordFile"/> first.</param>
    /// <exception cref="ArgumentException">There is a certificate without a key, or a key without a certificate.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="System.Security.Cryptography.CryptographicException">A file has no certificate or key, or they do not match.</exception>
    public EtcdClientOptions UseTls(string? authorityFile = null, string? certificateFile = null, string? keyFile = null)
    {
        var files = new TlsFiles(authorityFile, certificateFile, keyFile, KeyPasswordFile);
        (_tls, TlsRefresh) = (files.Settings, (files.Settings, files.Refresh));
        return this;
    }

    /// <summary>As <see cref="UseTls"/>, but returns a copy and leaves these options unchanged.</summary>
    /// <inheritdoc cref="UseTls"/>
    public EtcdClientOptions WithTls(string? authorityFile = null, string? certificateFile = null, string? keyFile = null) =>
        (this with { }).UseTls(authorityFile, certificateFile, keyFile);

    /// <summary>A file with the password of the key that <see cref="UseTls"/> reads, if that is encrypted PKCS#8. Each line is
    /// tried.</summary>
    public string? KeyPasswordFile { get; init; }

    /// <summary>Gives each new connection the present certificate, unless <see cref="Tls"/> has been replaced by other settings.</summary>
    internal (SslClientAuthenticationOptions Settings, Action<SslClientAuthenticationOptions> Run)? TlsRefresh { get; set; }

    /// <summary>User name and password. The client gets a token with them, and a new one when the server no longer accepts it.</summary>
    public EtcdCredentials? Credentials { get; init; }

    /// <summary>A token from another source (a JWT), used instead of <see cref="Credentials"/>.</summary>
    public string? AuthToken { get; init; }

    /// <summary>Time limit of every unary call; null: only the caller's cancellation token ends a call. A call that has neither waits up to 30 s for
    /// a connection.</summary>
    public TimeSpan? RequestTimeout { get; init; }

    /// <summary>Time limit of a login; null: <see cref="RequestTimeout"/>.</summary>
    internal TimeSpan? LoginTimeout { get; init; }

    /// <summary>How long the endpoint whose turn it is may stay silent before a call goes to any other that responds. Null: for
    /// <see cref="DialTimeout"/>, one endpoint after the other.</summary>
    internal TimeSpan? HeadStart { get; init; }

    /// <summary>Time for one attempt to connect.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a connection in use may be silent before the client sends a ping. Calls and watches leave a server that does not answer it.
    /// Null: no pings.</summary>
    /// <remarks>With several endpoints, health checks find a silent member within seconds, and its calls and watches leave it as well. Null
    /// turns that off too; new calls still go to the other members.</remarks>
    public TimeSpan? KeepAliveTime { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long to wait for the answer to a ping.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Also ping connections that are not in use.</summary>
    public bool PingsWhenIdle { get; init; }

    /// <summary>The largest request in bytes. By default only the server's limit applies.</summary>
    public int MaxSendBytes { get; init; } = GrpcChannelOptions.DefaultMaxSendBytes;

    /// <summary>The largest response in bytes.</summary>
    public int MaxReceiveBytes { get; init; } = GrpcChannelOptions.DefaultMaxReceiveBytes;

    /// <summary>Interceptors for every call, called in this order: for headers, metrics and traces of your own.</summary>
    public IReadOnlyList<Interceptor> Interceptors { get; init; } = [];

    /// <summary>Changes the options of the <c>Grpc.Net.Client</c> channel to each member before it is made: logging, service
    /// configuration, limits. Its <c>HttpHandler</c> knows how to connect; wrap it rather than replace it.</summary>
    public Action<global::Grpc.Net.Client.GrpcChannelOptions>? ConfigureChannel { get; init; }

    /// <summary>Called after each failed attempt of a unary call, whether or not another attempt follows. It runs on any
    /// thread and must be quick.</summary>
    public Action<FailedAttempt>? OnFailedAttempt { get; init; }
}

/// <summary>A user of etcd's own user database.</summary>
public sealed record EtcdCredentials(string UserName, string Password);

/// <summary>One failed attempt of a unary call.</summary>
/// <param name="Method">Path of the procedure.</param>
/// <param name="Attempt">0 for the first attempt.</param>
/// <param name="Problem">What happened, as <c>rpc error: code = … desc = …</c>.</param>
public sealed record FailedAttempt(string Method, int Attempt, string Problem);
