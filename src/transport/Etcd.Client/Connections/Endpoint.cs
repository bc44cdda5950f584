using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Verifying;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Client.Connections;

/// <summary>One member: its channel, and the time of the next attempt if it could not be reached.</summary>
internal sealed class Endpoint : IDisposable
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeAvoided = TimeSpan.FromSeconds(5);

    private readonly EtcdClientOptions _options;
    private readonly EndpointAddress _address;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private TimeSpan _pause;
    private long _notBefore;
    private long _avoidedUntil;
    private volatile Task<NoConnectionException?>? _probe;

    public Endpoint(string text, EtcdClientOptions options, EndpointPool pool, TimeProvider time)
    {
        (Text, _options, _time) = (text, options, time);
        _address = EndpointAddress.Parse(text);
        Log = options.Logger is { } log ? new ConnectionLog(log, text, pool) : null;
        Channel = NewChannel();
        Question = new ClusterQuestion(Channel, options);
        Silence = new SilenceWatch(this, pool, movesCalls: options.KeepAliveTime > TimeSpan.Zero, time);
    }

    /// <summary>As the user wrote it.</summary>
    public string Text { get; }

    public GrpcChannel Channel { get; }

    public SilenceWatch Silence { get; }

    public ClusterQuestion Question { get; }

    /// <summary>Null if the client has no logger.</summary>
    public ConnectionLog? Log { get; }

    /// <summary>Why the last attempt to connect failed; null if it succeeded.</summary>
    public NoConnectionException? Problem { get; private set; }

    /// <summary>The cluster of its last answer; 0 before the first.</summary>
    public ulong ClusterId { get; set; }

    /// <summary>The <see cref="GrpcChannel.Connections"/> at its last answer.</summary>
    public long AnsweredOn { get; set; }

    /// <summary>It gets calls only if no other member can take them.</summary>
    public bool IsAvoided => Silence.IsSilent || (Volatile.Read(ref _avoidedUntil) is not 0 and var until && _time.GetTimestamp() < until);

    public bool IsBeingProbed => _probe is { IsCompleted: false };

    public bool HasPassedProbe => _probe is { IsCompletedSuccessfully: true, Result: null };

    /// <summary>Another channel to the member, with connections of its own.</summary>
    public GrpcChannel NewChannel() => new(_address.Target, new GrpcChannelOptions
    {
        Tls = TlsFor(_address, _options.Tls),
        RefreshTls = _options.TlsRefresh is var (settings, refresh) && ReferenceEquals(settings, _options.Tls) ? refresh : null,
        Proxy = _options.Proxy,
        ConnectTimeout = _options.DialTimeout,
        WaitsForServer = _options.Endpoints.Count > 1 || _options.AutoSyncInterval > TimeSpan.Zero,
        KeepAliveTime = _options.KeepAliveTime,
        KeepAliveTimeout = _options.KeepAliveTimeout,
        PingsWhenIdle = _options.PingsWhenIdle,
        MaxSendBytes = _options.MaxSendBytes,
        MaxReceiveBytes = _options.MaxReceiveBytes,
        Interceptors = _options.Interceptors,
        Configure = _options.ConfigureChannel,
    });

    /// <summary>Connects and waits for any response. That happens once, and again after the member could not be reached.</summary>
    /// <returns>Null if it has responded.</returns>
    public Task<NoConnectionException?> ProbeAsync()
    {
        lock (_lock)
            return _probe ??= Task.Run(CheckHealthAsync);
    }

    public void Avoid(TimeSpan time) => Volatile.Write(ref _avoidedUntil, _time.GetTimestamp() + (long)(time.TotalSeconds * _time.TimestampFrequency));

    /// <summary>A call has failed. A member that hangs or has no leader still accepts connections, so only its calls show the fault.</summary>
    public void ReportError(StatusCode code)
    {
        if (code is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            Avoid(s_timeAvoided);
    }

    /// <summary>How long to wait before the next attempt; zero if the member may be tried at once.</summary>
    public TimeSpan RemainingPause()
    {
        if (Problem is null)
            return TimeSpan.Zero;
        lock (_lock)
        {
            if (_pause == TimeSpan.Zero)
                return TimeSpan.Zero;
            TimeSpan remaining = TimeSpan.FromTicks((long)((_notBefore - _time.GetTimestamp()) * ((double)TimeSpan.TicksPerSecond / _time.TimestampFrequency)));
            return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
        }
    }

    /// <summary>The member could not be reached. The pause before the next attempt grows each time.</summary>
    public void ReportUnreachable(NoConnectionException problem)
    {
        Avoid(s_timeAvoided);
        Log?.ReportLoss($"{problem.Step}: {problem.Cause}");
        lock (_lock)
        {
            Problem = problem;
            _probe = null;
            _pause = _pause == TimeSpan.Zero ? s_firstPause : _pause * 2;
            if (_pause > s_longestPause)
                _pause = s_longestPause;
            _notBefore = _time.GetTimestamp() + (long)(_pause.TotalSeconds * _time.TimestampFrequency);
        }
    }

    public void ReportReachable()
    {
        if (Problem is null)
            return;
        lock (_lock)
        {
            _pause = TimeSpan.Zero;
            Problem = null;
        }
    }

    public void Dispose() => Channel.Dispose();

    private async Task<NoConnectionException?> CheckHealthAsync()
    {
        try
        {
            await Channel.UnaryAsync(HealthMethods.Check, new(), Calls.Once, CancellationToken.None).ConfigureAwait(false);
            return null;
        }
        catch (NoConnectionException problem)
        {
            ReportUnreachable(problem);
            return problem;
        }
        catch (RpcException)
        {
            return null; // A proxy may lack the service. If it is more than that, the real call shows it.
        }
    }

    private static SslClientAuthenticationOptions? TlsFor(EndpointAddress address, SslClientAuthenticationOptions? tls)
    {
        if (address.IsTls == false || (address.IsTls is null && tls is null))
            return null;
        HomeFolder.EnsureIfUnknown();
        SslClientAuthenticationOptions own = Copy(tls ?? TlsSettings.Default());
        own.TargetHost ??= address.Target.Host;
        own.ApplicationProtocols = [SslApplicationProtocol.Http2];
        // Options that only name authorities get the rules of Go's clients. Where they ask for revocation checks or for changes to the machine's
        // authorities, .NET verifies.
        if (own.CertificateChainPolicy is { TrustMode: X509ChainTrustMode.CustomRootTrust, RevocationMode: X509RevocationMode.NoCheck } policy)
            own.RemoteCertificateValidationCallback ??= ServerCertificateCheck.By(new CertificatePool(policy.CustomTrustStore));
        return own;
    }

    private static SslClientAuthenticationOptions Copy(SslClientAuthenticationOptions tls) => new()
    {
        TargetHost = tls.TargetHost,
        ClientCertificates = tls.ClientCertificates,
        ClientCertificateContext = tls.ClientCertificateContext,
        LocalCertificateSelectionCallback = tls.LocalCertificateSelectionCallback,
        RemoteCertificateValidationCallback = tls.RemoteCertificateValidationCallback,
        CertificateChainPolicy = tls.CertificateChainPolicy,
        CertificateRevocationCheckMode = tls.CertificateRevocationCheckMode,
        EnabledSslProtocols = tls.EnabledSslProtocols,
        CipherSuitesPolicy = tls.CipherSuitesPolicy,
        EncryptionPolicy = tls.EncryptionPolicy,
    };
}
