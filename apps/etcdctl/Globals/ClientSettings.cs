using System.Net;
using System.Net.Security;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Grpc.Client;
using Etcd.Networking.Dialling;
using Etcdctl.Cli;

namespace Etcdctl.Globals;

/// <summary>The settings of a client, read from flags.</summary>
internal sealed record ClientSettings
{
    public required IReadOnlyList<string> Endpoints { get; init; }

    public required TlsFiles Tls { get; init; }

    public EtcdCredentials? Credentials { get; init; }

    public string? AuthToken { get; init; }

    public TimeSpan DialTimeout { get; init; }

    public TimeSpan? LoginTimeout { get; init; }

    public TimeSpan KeepAliveTime { get; init; }

    public TimeSpan KeepAliveTimeout { get; init; }

    /// <summary>Time limit of each call; null for commands that may take long.</summary>
    public TimeSpan? CommandTimeout { get; init; }

    public int MaxSendBytes { get; init; }

    public int MaxReceiveBytes { get; init; }

    /// <summary>Scripts set a time limit to wait for a server whose name appears in DNS when it starts.</summary>
    public bool WaitsForHostNames { get; init; }

    /// <summary>Log every failed attempt. Otherwise only the error at the end names the cause.</summary>
    public bool IsLogging { get; init; }

    /// <summary>These settings come from the <c>--dest-…</c> flags of <c>make-mirror</c>, which errors must name.</summary>
    public bool IsMirrorDestination { get; init; }

    /// <summary>The settings of the global flags.</summary>
    public static ClientSettings From(Invocation invocation) => From(invocation, EndpointsOf(invocation), CredentialsOf(invocation));

    /// <summary>The same, without credentials: for calls that need none and should not ask for a password.</summary>
    public static ClientSettings WithoutCredentials(Invocation invocation) => From(invocation, EndpointsOf(invocation), credentials: null);

    /// <summary>Makes a client and logs in, so that wrong credentials are reported at once.</summary>
    /// <exception cref="ExitException">An endpoint is not an address, a certificate cannot be read, the server refused the credentials.</exception>
    public async Task<EtcdClient> ConnectAsync(Terminal terminal, CancellationToken cancellationToken)
    {
        EtcdClient client = Create(terminal);
        if (Credentials is null)
            return client;
        try
        {
            await client.AuthenticateAsync(cancellationToken);
            return client;
        }
        catch (EtcdClientException refused)
        {
            client.Dispose();
            throw new ExitException(ExitCode.BadConnection, await Failure.DescribeAsync(refused, this, terminal));
        }
    }

    /// <exception cref="ExitException">An endpoint is not an address, a certificate cannot be read.</exception>
    public EtcdClient Create(Terminal terminal)
    {
        if (Tls.IsUsed && terminal.IsConsole)
            WarmUp.Start();
        return Create(terminal, Endpoints, Tls.Load());
    }

    /// <summary>The proxy of <c>HTTPS_PROXY</c>, which Go's gRPC uses for every endpoint; null if the variable is not set.</summary>
    public static IWebProxy? ProxyOf(Terminal terminal) =>
        terminal.Environment.ContainsKey("HTTPS_PROXY") || terminal.Environment.ContainsKey("https_proxy")
            ? new EnvironmentProxy(variables: terminal.Environment.GetValueOrDefault)
            : null;

    private EtcdClient Create(Terminal terminal, IReadOnlyList<string> endpoints, SslClientAuthenticationOptions? tls)
    {
        try
        {
            return new EtcdClient(new EtcdClientOptions
            {
                Endpoints = endpoints,
                Proxy = ProxyOf(terminal),
                WaitsForHostNames = WaitsForHostNames,
                Tls = tls,
                TlsRefresh = tls is null ? null : (tls, Tls.FollowCertificate),
                Credentials = Credentials,
                AuthToken = AuthToken,
                DialTimeout = TimeLimits.OfConnection(DialTimeout, CommandTimeout),
                HeadStart = TimeLimits.OfHeadStart(CommandTimeout),
                LoginTimeout = LoginTimeout,
                NamesDeniedKeys = false,
                KeepAliveTime = KeepAliveTime,
                KeepAliveTimeout = KeepAliveTimeout,
                RequestTimeout = CommandTimeout,
                MaxSendBytes = MaxSendBytes > 0 ? MaxSendBytes : GrpcChannelOptions.DefaultMaxSendBytes,
                MaxReceiveBytes = MaxReceiveBytes > 0 ? MaxReceiveBytes : GrpcChannelOptions.DefaultMaxReceiveBytes,
                OnFailedAttempt = IsLogging ? attempt => ClientLog.FailedAttempt(terminal, Endpoints, attempt) : null,
            });
        }
        catch (FormatException problem)
        {
            // Like Go's, a call succeeds as long as one endpoint works.
            string[] usable = [.. endpoints.Where(IsAddress)];
            if (usable.Length == 0 || usable.Length == endpoints.Count)
                throw new ExitException(ExitCode.BadConnection, problem.Message);
            terminal.Error.WriteLine($"Warning: {problem.Message}; using the other endpoints");
            return Create(terminal, usable, tls);
        }
    }

    private static bool IsAddress(string endpoint)
    {
        try
        {
            new EtcdClient(new EtcdClientOptions { Endpoints = [endpoint] }).Dispose();
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static ClientSettings From(Invocation invocation, IReadOnlyList<string> endpoints, EtcdCredentials? credentials)
    {
        FlagSet flags = invocation.Globals;
        string token = flags.Text("auth-jwt-token").Trim();
        return new ClientSettings
        {
            Endpoints = endpoints,
            Tls = TlsFiles.From(flags),
            Credentials = token.Length > 0 ? null : credentials,
            AuthToken = token.Length > 0 ? token : null,
            DialTimeout = flags.Duration("dial-timeout"),
            KeepAliveTime = flags.Duration("keepalive-time"),
            KeepAliveTimeout = flags.Duration("keepalive-timeout"),
            CommandTimeout = TimeLimits.OfCall(invocation),
            LoginTimeout = TimeLimits.OfLogin(flags),
            MaxSendBytes = (int)flags.Number("max-request-bytes"),
            MaxReceiveBytes = (int)flags.Number("max-recv-bytes"),
            WaitsForHostNames = flags.IsChanged("command-timeout") || flags.IsChanged("dial-timeout"),
            IsLogging = flags.IsOn("debug"),
        };
    }

    private static IReadOnlyList<string> EndpointsOf(Invocation invocation)
    {
        FlagSet flags = invocation.Globals;
        string domain = flags.Text("discovery-srv");
        if (domain.Length > 0)
        {
            IReadOnlyList<string> discovered = SrvDiscovery.Endpoints(
                domain, flags.Text("discovery-srv-name"), flags.IsOn("insecure-discovery"), invocation.Terminal);
            if (discovered.Count > 0)
                return discovered;
        }
        // Go reads the list as CSV, so quotes that a unit file or a container definition has left in the value do no harm.
        return [.. flags.List("endpoints").Select(endpoint => endpoint.Trim().Trim('"'))];
    }

    private static EtcdCredentials? CredentialsOf(Invocation invocation)
    {
        FlagSet flags = invocation.Globals;
        string user = flags.Text("user");
        if (user.Length == 0 || flags.Text("auth-jwt-token").Length > 0)
            return null;
        return Credential(user, flags.Text("password"), "Password: ", invocation.Terminal);
    }

    /// <summary>Reads <c>name[:password]</c> and asks for the password if it is not given anywhere.</summary>
    public static EtcdCredentials Credential(string user, string password, string prompt, Terminal terminal)
    {
        if (password.Length > 0)
            return new EtcdCredentials(user, password);
        int colon = user.IndexOf(':');
        return colon < 0
            ? new EtcdCredentials(user, PasswordPrompt.Ask(terminal, prompt))
            : new EtcdCredentials(user[..colon], user[(colon + 1)..]);
    }
}
