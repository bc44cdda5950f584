using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Archiving;
using Etcd.Server.Boot;
using Etcd.Server.Corruption;
using Etcd.Server.Loop;
using Etcd.Server.Publishing;
using Etcd.Server.Storage;
using Etcd.Server.Tokens;
using Etcd.Server.Workers;
using Etcd.Store.Membership;

namespace Etcd.Server.Joining;

/// <summary>A member's way from its start to serving clients, and how far it has come. Thread-safe.</summary>
/// <remarks><code>
/// apply an entry of a leader ─→ publish name and client URLs ─→ compare the data with the other members ─→ look for a fence ─→ ready
/// </code>
/// A member that has just received the leader's database compares it while it serves.</remarks>
internal sealed class ClusterEntry(
    BootedMember booted, AppliedPosition applied, RaftView view, EmptyLogGuard guard, Publisher publisher, InitialCorruptionCheck check,
    MemberOptions options, LogInbox wal, FenceGate fence, TokenProvider tokens, Jobs jobs, TimeProvider clock, Logger log)
{
    private readonly ulong _committedAtStart = booted.Storage.InitialState().HardState.Commit;

    // The saved commit index may lag behind what the member has shown.
    private readonly ulong _lastAtStart = booted.Storage.LastIndex;

    private volatile bool _isReady;

    public Readiness Readiness => _isReady && !check.FoundDifference ? Readiness.Ready : ReadinessByItself();

    /// <summary>It has a leader, and will serve as soon as it has that leader's state.</summary>
    public bool IsCatchingUp => !_isReady && !check.FoundDifference && view.LeaderId != RaftIds.None;

    private StoredMember? Self => booted.Rooms.Cluster.Current.Find(booted.MemberId);

    /// <summary>Returns when the member serves clients, however long that takes.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        for (long started = clock.GetTimestamp(); guard.IsActive;)
            await clock.PauseAsync(started, stopping);
        // A member that has published counts as wiped if its log has no leader's entry, so that entry must survive a crash.
        if (booted.HadNoLeader)
            await wal.WaitUntilSavedAsync(applied.FirstOfTerm, TimeSpan.MaxValue, clock, stopping);
        Task publishing = publisher.PublishAsync(stopping);
        // Publishing waits for the cluster's version, which an empty member among restored ones never learns: it is in their snapshot.
        // Without the token: a cancelled delay would end the wait on a thread of the pool, outside the simulator.
        await Task.WhenAny(publishing, Task.Delay(options.ElectionTimeout, clock, CancellationToken.None));
        Task comparing = check.AfterJoiningAsync(stopping);
        await Task.WhenAny(comparing, publishing);
        if (applied.SnapshotIndex > 0 && check.TrustsLeadersDatabase)
            _ = jobs.AttemptAsync("comparison with the other members", () => comparing);
        else
            await comparing;
        await publishing;
        for (long started = clock.GetTimestamp(); fence.IsUndecided;)
            await clock.PauseAsync(started, stopping);
        WarnOfStalePeerUrls();
        // Replaying the log has brought back sessions that had ended without an entry, by idleness or by restarts.
        tokens.EndSessions();
        _isReady = true;
    }

    private Readiness ReadinessByItself()
    {
        ulong index = applied.Index;
        // Its own client URLs are an entry that it proposed when it had caught up.
        if (index < _committedAtStart || Self is not { ClientUrls.Count: > 0 })
            return Readiness.Starting;
        bool hasAll = index >= _lastAtStart;
        Planted.Bug("LocalReadAfterCrash", ref hasAll, wrong: true);
        return hasAll && !booted.HadNoLeader && !check.FoundDifference ? Readiness.Readable : Readiness.HasData;
    }

    /// <summary>A restore or a forced start can leave an address on which nobody listens. Nothing fails until the next member is added.</summary>
    private void WarnOfStalePeerUrls()
    {
        if (Self is not { } self || options.PeerUrls is [] or [ForcedCluster.DefaultPeerUrl]
            || self.PeerUrls.Intersect(options.PeerUrls).Any())
            return;
        string update = ShellLine.Of(
            $"{Replacement.Etcdctl(options, [self]):ready} member update {self.Id:x} --peer-urls={string.Join(',', options.PeerUrls)}");
        log.Warn(
            "the cluster lists this member under other peer URLs than --initial-advertise-peer-urls; other members use the listed ones",
            ("listed-peer-urls", self.PeerUrls),
            ("initial-advertise-peer-urls", options.PeerUrls),
            ("cure", $"if the flag is right: {update}"));
    }
}
