using Etcd.Foundation.Logging;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Workers;

/// <summary>Tells the operator why the cluster has no leader: which members are missing, since when, and what to do.</summary>
internal sealed class QuorumWatch(ulong memberId, Cluster cluster, RaftView view, Connections connections, MemberOptions options, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMinutes(5);

    // When each member that does not answer was first missed.
    private readonly Dictionary<ulong, DateTimeOffset> _missing = [];
    private long? _leaderlessSince;
    private long _reportedAt;
    private TimeSpan _pause;

    /// <summary>An election takes up to two election timeouts; what lasts longer is worth a line.</summary>
    private TimeSpan Patience => 3 * options.ElectionTimeout;

    /// <summary>Called every election timeout.</summary>
    public void Look()
    {
        StoredMember[] missing = [.. cluster.Current.Voters.Where(voter => !connections.IsConnected(voter.Id, TimeSpan.Zero))];
        RememberMissing(missing);
        if (view.LeaderId != 0)
        {
            if (_leaderlessSince is { } lost && _pause > TimeSpan.Zero)
                log.Info(cluster.Current.Version is null ? "the new cluster has a leader" : "the cluster has a leader again", LogField.Hex("leader", view.LeaderId), ("leaderless-for", clock.GetElapsedTime(lost)));
            (_leaderlessSince, _pause) = (null, TimeSpan.Zero);
            return;
        }
        _leaderlessSince ??= clock.GetTimestamp();
        if (clock.GetElapsedTime(_leaderlessSince.Value) < Patience || (_pause > TimeSpan.Zero && clock.GetElapsedTime(_reportedAt) < _pause))
            return;
        _reportedAt = clock.GetTimestamp();
        _pause = _pause == TimeSpan.Zero ? s_firstPause : 2 * _pause < s_longestPause ? 2 * _pause : s_longestPause;
        Report(missing);
    }

    private void RememberMissing(StoredMember[] missing)
    {
        foreach (ulong back in _missing.Keys.Where(id => missing.All(member => member.Id != id)).ToArray())
            _missing.Remove(back);
        foreach (StoredMember member in missing)
            _missing.TryAdd(member.Id, clock.GetUtcNow());
    }

    private void Report(StoredMember[] missing)
    {
        int voters = cluster.Current.Voters.Count();
        if (voters == 0)
        {
            log.Warn(
                "this member joins a cluster and has not received its log yet",
                LogField.Hex("local-member-id", memberId),
                ("cure", $"check that the cluster has a leader, and that the leader can connect to {string.Join(' ', options.PeerUrls)}"));
            return;
        }
        int needed = ClusterView.QuorumOf(voters);
        bool isNew = cluster.Current.Version is null;
        string what = isNew ? "the new cluster waits for its members" : "the cluster has no leader, so it takes no writes";
        if (voters - missing.Length >= needed)
        {
            log.Warn(what + ": enough members are connected, and they have not elected a leader yet", LogField.Hex("local-member-id", memberId), ("connected", voters - missing.Length), ("needed", needed));
            return;
        }
        string fix = isNew
            ? "start the missing members, and check that this member reaches their peer URLs"
            : "start the missing members, or repair the network between them and this one; if most members are lost for good, restore the cluster from a snapshot";
        log.Warn(
            $"{what}: {voters - missing.Length} of {voters} voting members are connected, and {needed} are needed",
            LogField.Hex("local-member-id", memberId),
            ("missing", string.Join("; ", missing.Select(Describe))),
            ("cure", fix));
    }

    private string Describe(StoredMember member) =>
        $"{(member.Name.Length > 0 ? member.Name : member.Id.ToString("x"))} at {string.Join(' ', member.PeerUrls)} since {_missing[member.Id]:yyyy-MM-dd'T'HH:mm:ss'Z'}";
}
