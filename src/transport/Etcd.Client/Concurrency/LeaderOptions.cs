namespace Etcd.Client;

/// <summary>How a process takes part in an election.</summary>
public sealed record LeaderOptions
{
    /// <summary>How long the leadership outlasts a leader that has crashed or is cut off; 15 s by default. Rounded up to whole
    /// seconds.</summary>
    public TimeSpan TimeToLive { get; init => field = LockOptions.Positive(value); } = LockOptions.DefaultTimeToLive;

    /// <summary>What others read about the leader, such as its address. By default the machine's name.</summary>
    public string Value { get; init; } = Environment.MachineName;

    /// <summary>Gets the error of each campaign that is tried again, as while the cluster has no quorum.</summary>
    public Action<EtcdClientException>? OnRetry { get; init; }
}
