using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Corruption;

/// <summary><c>--initial-corrupt-check</c>: a member whose data differs from the others' does not serve clients.</summary>
/// <remarks>Raft compares logs, not databases: members restored from different snapshots, or some restored and some empty, form a cluster.
/// <code>
/// no voter differs, or a quorum has the same data  → serve
/// a quorum agrees on other data                    → exit
/// else                                             → serve nothing, compare again later
/// </code>
/// When a cluster forms, a majority does not outvote a member with more data: two empty members are a majority, too. Only then does a
/// difference raise CORRUPT: the restart of one member must not stop the writes of a cluster that runs.</remarks>
internal sealed class InitialCorruptionCheck(
    BootedMember booted, PeerHashes hashes, PeerComparison comparison, Func<CancellationToken, ValueTask> readBarrier,
    Func<CancellationToken, Task> raiseAlarm, DamageMarks marks, MemberOptions options, MemberEnd end, TimeProvider clock, Logger log)
{
    /// <summary>Rounds without a result after which a member serves all the same, as Go's etcd does at once.</summary>
    private const int MaxSilentRounds = 3;

    private const int ElectionTimeoutsBetweenRounds = 5;

    private const string CompareHashes = "after a restore, compare the data yourself: etcdctl doctor --command-timeout=1h";

    // This member forms its cluster with data of its own, or with none. One that joins takes its data from the leader.
    private readonly bool _isFounder = booted.HadNoLeader && (booted.Bootstrap.Count > 0 || booted.Storage.LastIndex > 0);
    private bool _hasPassed;
    private bool _hashHasDiffered = marks.HashDiffers;
    private volatile bool _foundDifference = options.InitialCorruptCheck && marks.HashDiffers;

    private enum Verdict
    {
        Unknown,
        Serve,
        Exit,
        Wait,
    }

    /// <summary>Another member was found with other data, and no quorum has confirmed this member's since.</summary>
    public bool FoundDifference => _foundDifference;

    /// <summary>The leader's database has nothing that the leader does not serve already, so clients need not wait for its comparison.
    /// A founder's may show that the cluster is forming from different snapshots.</summary>
    public bool TrustsLeadersDatabase => !_isFounder && !_foundDifference;

    private ClusterView Cluster => booted.Rooms.Cluster.Current;

    private int Quorum => Cluster.Quorum;

    private int OwnVote => IsVoter(booted.MemberId) ? 1 : 0;

    /// <summary>Before raft starts, with the members that run: one that a quorum contradicts must not get the chance to lead.</summary>
    /// <returns>Why it must not start; null if it may.</returns>
    public async Task<BootException?> BeforeJoiningAsync(CancellationToken cancellationToken)
    {
        if (!options.InitialCorruptCheck || _isFounder || Cluster.Members.Count < 2)
            return null;
        if (await HashWithPeersAsync(cancellationToken) is not var (own, responses))
            return null;
        ComparedPeer[] peers =
        [
            .. responses
                .Where(peer => IsVoter(peer.MemberId) && peer.Hash.CompactRevision == own.CompactRevision)
                .Select(peer => new ComparedPeer(Cluster.Find(peer.MemberId)!, peer.Hash.Hash == own.Hash ? Likeness.Same : Likeness.Other, peer.Hash)),
        ];
        // Equal history up to this member's revision says little if that is all the history that two members began with.
        _hasPassed = peers.Count(peer => peer.Likeness == Likeness.Same && peer.Hash!.CurrentRevision == own.Revision) + OwnVote >= Quorum;
        bool isOutvoted = peers.Where(static peer => peer.Differs).GroupBy(static peer => peer.Hash!.Hash).Any(alike => alike.Count() >= Quorum);
        if (!isOutvoted)
            return null;
        await SaveAsync(hashDiffers: true);
        return Inconsistent(peers);
    }

    /// <summary>While raft runs. Returns when the member has caught up and may serve clients.</summary>
    public async Task AfterJoiningAsync(CancellationToken stopping)
    {
        bool isOn = options.InitialCorruptCheck && !_hasPassed;
        Planted.Bug("MembersAreNotCompared", ref isOn, wrong: false);
        Verdict before = Verdict.Unknown;
        bool hasAlerted = false;
        for (int silentRounds = 0; isOn; await PauseAsync(hasAlerted, stopping))
        {
            if (await TryCompareAsync(stopping) is not var (peers, verdict, took))
                continue;
            // Peers that need longer for a hash than a client waits are not asked for more.
            bool isSilent = verdict == Verdict.Unknown && (++silentRounds == MaxSilentRounds || took >= options.RequestTimeout);
            bool givesUp = isSilent && !_foundDifference;
            if (isSilent && _foundDifference)
                log.Warn("this member's data has differed from another's, so it serves no clients until it can be compared with a quorum");
            _foundDifference = verdict != Verdict.Serve && (_foundDifference || verdict != Verdict.Unknown);
            if (verdict == Verdict.Serve || givesUp)
            {
                Report(peers, givesUp);
                _hasPassed = !givesUp;
                break;
            }
            if (_foundDifference && peers.Any(static peer => peer.Likeness == Likeness.Other))
                await SaveAsync(hashDiffers: true);
            // Twice in a row: hashes of Go's etcd can be wrong during a compaction.
            if (verdict == Verdict.Exit && before == Verdict.Exit)
            {
                end.Fail(Inconsistent(peers));
                throw new EtcdException(EtcdError.Stopped);
            }
            if (verdict == Verdict.Wait && before == Verdict.Wait && !hasAlerted)
                hasAlerted = await TryAlertAsync(peers, stopping);
            before = verdict;
        }
        if (!_hasPassed)
            return;
        _foundDifference = false;
        await SaveAsync(hashDiffers: false);
    }

    /// <summary>This member hashes its data while the others hash theirs.</summary>
    /// <returns>Null if no other member responds in time.</returns>
    private async Task<(KeyValueHash Own, IReadOnlyList<(ulong MemberId, PeerHash Hash)> Others)?> HashWithPeersAsync(
        CancellationToken cancellationToken)
    {
        MvccStore store = booted.Rooms.Mvcc;
        using var unneeded = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<KeyValueHash?> hashing = options.Executor.RunBlockingAsync<KeyValueHash?>(
            () => store.HashKv(0, out KeyValueHash hash, unneeded.Token) is null ? hash : null);
        try
        {
            // The revision itself, for the number 0 means something else to every member. Not for long: the quorum may need this member.
            IReadOnlyList<(ulong MemberId, PeerHash Hash)> others =
                await hashes.AskAllAsync(store.CurrentRevision, options.ElectionTimeout, cancellationToken);
            return others.Count > 0 && await hashing is { } own ? (own, others) : null;
        }
        finally
        {
            unneeded.Cancel();
            // The caller may close the database next.
            await ((Task)hashing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task SaveAsync(bool hashDiffers)
    {
        if (_hashHasDiffered == hashDiffers)
            return;
        _hashHasDiffered = hashDiffers;
        try
        {
            await options.Executor.RunBlockingAsync(() => marks.HashDiffers = hashDiffers);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to save whether this member's hash has differed", LogField.Error(failure));
        }
    }

    private Task PauseAsync(bool isLong, CancellationToken stopping) =>
        Task.Delay(isLong ? ElectionTimeoutsBetweenRounds * options.ElectionTimeout : options.ElectionTimeout / 2, clock, stopping);

    private void Report(IReadOnlyList<ComparedPeer> peers, bool gaveUp)
    {
        if (gaveUp)
            log.Warn("could not compare this member's data with a quorum; serving clients without that check");
        else if (peers.Any(static peer => peer.Differs))
            log.Error("another member differs in its data from a quorum that includes this one", ("members", Describe(peers)));
        else if (peers.Any(static peer => peer.Hash?.HashRevision == PeerHash.NoRecords))
            log.Warn("compared only this member's revision with a quorum, because a hash takes too long", ("fix", CompareHashes));
    }

    /// <returns>Null while the cluster has no leader, or the database waits for its repair.</returns>
    private async Task<Round?> TryCompareAsync(CancellationToken stopping)
    {
        try
        {
            await readBarrier(stopping); // Only then does this member know who the voters are, and have the data.
            long began = clock.GetTimestamp(), revision = booted.Rooms.Mvcc.CurrentRevision;
            IReadOnlyList<ComparedPeer> peers = await CompareAsync(stopping);
            return new Round(peers, Judge(peers, wasWritten: booted.Rooms.Mvcc.CurrentRevision != revision), clock.GetElapsedTime(began));
        }
        catch (Exception failure) when (failure is Foundation.CorruptException
            || (failure is EtcdException { Error: var error } && error != EtcdError.Stopped))
        {
            return null;
        }
    }

    /// <summary>Until a quorum agrees. A founding member then waits a little for the other voters.</summary>
    private async Task<IReadOnlyList<ComparedPeer>> CompareAsync(CancellationToken stopping)
    {
        using var round = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        try
        {
            IEnumerable<StoredMember> others = Cluster.Voters.Where(voter => voter.Id != booted.MemberId);
            return await CollectAsync([.. comparison.Begin(others, _isFounder, needsHash: _hashHasDiffered, round.Token)]);
        }
        finally
        {
            round.Cancel(); // The rest would hash all keys for nothing. Not CancelAsync, which would leave the simulator's thread.
        }
    }

    private async Task<IReadOnlyList<ComparedPeer>> CollectAsync(List<Task> open)
    {
        List<ComparedPeer> peers = [];
        Task? patience = null;
        while (open.Count > 0 && (_isFounder || !HasQuorum(peers)))
        {
            if (HasQuorum(peers))
                patience ??= Task.Delay(options.ElectionTimeout, clock, CancellationToken.None);
            if (await Task.WhenAny(patience is null ? open : open.Append(patience)) is not Task<ComparedPeer> done)
                break;
            open.Remove(done);
            peers.Add(await done);
        }
        return peers;
    }

    /// <param name="wasWritten">The cluster takes writes, so members cannot be seen at one revision; and some of them serve.</param>
    private Verdict Judge(IReadOnlyList<ComparedPeer> peers, bool wasWritten)
    {
        ComparedPeer[] differing = [.. peers.Where(static peer => peer.Differs)];
        bool Protects(Likeness likeness) => _isFounder && differing.Any(peer => peer.Likeness == likeness);
        if (HasQuorum(peers))
            return Protects(Likeness.More) ? Verdict.Wait : Verdict.Serve;
        if (differing.Length == 0)
            return Verdict.Unknown;
        int alike = wasWritten ? differing.Length
            : differing.CountBy(static peer => (peer.Hash!.CurrentRevision, peer.Hash.Hash)).Max(static group => group.Value);
        return alike >= Quorum && !Protects(Likeness.Less) ? Verdict.Exit : Verdict.Wait;
    }

    private bool HasQuorum(IReadOnlyList<ComparedPeer> peers) => peers.Count(static peer => peer.Likeness == Likeness.Same) + OwnVote >= Quorum;

    private bool IsVoter(ulong id) => Cluster.Find(id) is { IsLearner: false };

    private async Task<bool> TryAlertAsync(IReadOnlyList<ComparedPeer> peers, CancellationToken stopping)
    {
        log.Error(
            "the members have different data, so this one serves no clients",
            ("members", Describe(peers)), ("cure", Replacement.FixForDifferentData));
        try
        {
            if (_isFounder)
                await raiseAlarm(stopping);
            return true;
        }
        catch (EtcdException failure) when (failure.Error != EtcdError.Stopped)
        {
            return false;
        }
    }

    private BootException Inconsistent(IReadOnlyList<ComparedPeer> peers)
    {
        string replace = Replacement.FixFor(options, booted.MemberId, Cluster.Members, hasData: true);
        string fix = peers.Any(static peer => peer.Likeness == Likeness.Less)
            ? "this member has data that the others lack, so keep its data directory. If that data is wanted, stop all members "
                + $"and restore each from a copy of {options.DatabasePath} (etcdutl restore --skip-hash-check); "
                + $"if it is not, {replace}"
            : replace;
        return new BootException(
            $"{booted.MemberId:x} found data inconsistency with peers", $"{Describe(peers)}; {Replacement.DuringAMove}, {fix}");
    }

    private string Describe(IEnumerable<ComparedPeer> peers)
    {
        static string Line(string name, long revision, long? keys) => $"{name}: revision {revision}{(keys is null ? "" : $", {keys} keys")}";
        static string NameOf(StoredMember member) => member.IsStarted ? member.Name : $"{member.Id:x}";
        MvccStore store = booted.Rooms.Mvcc;
        IEnumerable<string> others = peers.Where(static peer => peer.Hash is not null).OrderBy(static peer => peer.Member.Name, StringComparer.Ordinal)
            .Select(static peer => Line(NameOf(peer.Member), peer.Hash!.CurrentRevision, peer.Hash.KeyCount));
        return string.Join("; ", others.Prepend(Line($"{options.Name} (this member)", store.CurrentRevision, store.KeyCount)));
    }

    private sealed record Round(IReadOnlyList<ComparedPeer> Peers, Verdict Verdict, TimeSpan Took);
}
