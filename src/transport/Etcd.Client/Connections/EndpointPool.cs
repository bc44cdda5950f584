using Etcd.Grpc.Client;

namespace Etcd.Client.Connections;

/// <summary>Chooses a member for each call, in turn, and leaves out members that failed a moment ago.</summary>
internal sealed class EndpointPool : IDisposable
{
    private readonly EtcdClientOptions _options;
    private readonly TimeProvider _time;

    /// <summary>Also those that were replaced, because calls and watches may still use them.</summary>
    private readonly List<Endpoint> _known;
    private Endpoint[] _endpoints;
    private uint _turn;
    private volatile bool _isDisposed;

    public EndpointPool(EtcdClientOptions options, TimeProvider time)
    {
        if (options.Endpoints.Count == 0)
            throw new FormatException("etcdclient: no available endpoints");
        _options = options;
        _time = time;
        Cluster = new ClusterIdCheck(this);
        _endpoints = [.. options.Endpoints.Select(text => new Endpoint(text, options, this, time))];
        _known = [.. _endpoints];
    }

    public ClusterIdCheck Cluster { get; }

    public int Count => _endpoints.Length;

    public IReadOnlyList<string> Texts => Array.ConvertAll(_endpoints, endpoint => endpoint.Text);

    public bool IsDisposed => _isDisposed;

    /// <summary>The members that are silent or cannot be reached.</summary>
    public IEnumerable<Endpoint> Failing => _endpoints.Where(static endpoint => endpoint.Silence.IsSilent || endpoint.Problem is not null);

    public IEnumerable<Endpoint> Others(Endpoint endpoint) => _endpoints.Where(other => other != endpoint);

    /// <summary>Waits until some member may be tried and returns it.</summary>
    /// <exception cref="NoConnectionException">With a head start: the member whose turn it was cannot be reached.</exception>
    public ValueTask<Endpoint> NextAsync(CancellationToken cancellationToken) => _options.HeadStart is { } headStart && Count > 1
        ? NextThatRespondsAsync(headStart, cancellationToken)
        : NextInTurnAsync(cancellationToken);

    /// <summary>Chooses among the members that have responded, so silent ones cost a call one head start, however many they are.</summary>
    private async ValueTask<Endpoint> NextThatRespondsAsync(TimeSpan headStart, CancellationToken cancellationToken)
    {
        while (true)
        {
            Endpoint inTurn = await NextInTurnAsync(cancellationToken).ConfigureAwait(false);
            if (inTurn.HasPassedProbe)
                return inTurn;
            if (!inTurn.IsBeingProbed)
            {
                Task<NoConnectionException?> probe = inTurn.ProbeAsync();
                if (await Task.WhenAny(probe, Task.Delay(headStart, _time, cancellationToken)).ConfigureAwait(false) == probe)
                    return await probe.ConfigureAwait(false) is { } problem ? throw problem : inTurn;
            }
            Endpoint[] due = [.. Volatile.Read(ref _endpoints).Where(static each => each.RemainingPause() == TimeSpan.Zero)];
            Task[] events = [.. due.Select(static each => each.ProbeAsync()), Task.Delay(headStart, _time, cancellationToken)];
            await Task.WhenAny(events).Unwrap().ConfigureAwait(false);
            if (due.Where(static each => each.HasPassedProbe).MinBy(static each => each.IsAvoided) is { } responding)
                return responding;
            if (IsHopeless && inTurn.Problem is { } lasting)
                throw lasting;
        }
    }

    private async ValueTask<Endpoint> NextInTurnAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Endpoint[] endpoints = Volatile.Read(ref _endpoints);
            TimeSpan shortest = TimeSpan.MaxValue;
            Endpoint? avoided = null;
            uint turn = Interlocked.Increment(ref _turn) - 1;
            for (int tried = 0; tried < endpoints.Length; tried++)
            {
                Endpoint candidate = endpoints[(turn + tried) % endpoints.Length];
                TimeSpan pause = candidate.RemainingPause();
                // It gets no calls, so only a health check shows that it is back.
                if (candidate.Silence.IsSilent)
                    candidate.Silence.ExpectResponse();
                if (pause > TimeSpan.Zero)
                    shortest = pause < shortest ? pause : shortest;
                else if (candidate.IsAvoided)
                    avoided = avoided is { Silence.IsSilent: false } ? avoided : candidate;
                else
                    return candidate;
            }
            if (avoided is not null)
                return avoided;
            await Task.Delay(shortest, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Why members could not be reached; null if the last attempts succeeded.</summary>
    public StuckCall? Problem()
    {
        List<(string, NoConnectionException)> problems = [];
        foreach (Endpoint endpoint in Volatile.Read(ref _endpoints))
        {
            if (endpoint.Problem is { } problem)
                problems.Add((endpoint.Text, problem));
        }
        return problems.Count > 0 ? new StuckCall(problems) : null;
    }

    /// <summary>Whether no member can be reached until a setting is changed.</summary>
    public bool IsHopeless => Array.TrueForAll(Volatile.Read(ref _endpoints), static endpoint => endpoint.Problem?.Fault.IsLasting() ?? false);

    public bool HasUnknownHost =>
        Array.Exists(Volatile.Read(ref _endpoints), static endpoint => endpoint.Problem?.Fault == ConnectionFault.NoSuchHost);

    /// <summary>Whether it had a connection, and has none left. A restore closes them all.</summary>
    public bool HasLostAllConnections => Volatile.Read(ref _endpoints) is var all
        && !Array.Exists(all, static endpoint => endpoint.Channel.IsConnected == true)
        && Array.Exists(all, static endpoint => endpoint.Channel.IsConnected == false);

    public bool AreAllAvoided => Array.TrueForAll(Volatile.Read(ref _endpoints), static endpoint => endpoint.IsAvoided);

    /// <summary>Replaces the members for later calls. Running calls finish where they are, as with Go's client.</summary>
    public void Replace(IReadOnlyList<string> texts)
    {
        EtcdClientOptions options = _options with { Endpoints = texts };
        Volatile.Write(ref _endpoints, [.. texts.Distinct().Select(text => Find(text, options))]);
    }

    /// <summary>The endpoint of an address, whether or not it gets calls.</summary>
    public Endpoint Find(string text) => Find(text, _options);

    private Endpoint Find(string text, EtcdClientOptions options)
    {
        lock (_known)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(EtcdClient));
            if (_known.Find(endpoint => endpoint.Text == text) is not { } found)
                _known.Add(found = new Endpoint(text, options, this, _time));
            return found;
        }
    }

    public void Dispose()
    {
        lock (_known)
            _isDisposed = true;
        foreach (Endpoint endpoint in _known)
            endpoint.Dispose();
    }
}
