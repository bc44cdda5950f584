using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Store.Backend;
using Etcd.Store.V2;

namespace Etcd.Store.Membership;

/// <summary>Where the members come from at start (docs/formats/disk.md#restart).</summary>
public enum MembershipSource
{
    /// <summary>Written by etcd up to 3.5: the v2 store is right, the buckets may hold leftovers.</summary>
    V2Store,

    /// <summary>Written by etcd 3.6 or later, or by us: the buckets are right.</summary>
    Database,
}

/// <summary>Members, removed ids, cluster version and downgrade job.</summary>
/// <remarks>Changed by the apply thread; readers take <see cref="Current"/>.
/// <para><see cref="Current"/> is the one source of raft's configuration, of snapshots and of the member list. It is stored twice: in
/// the buckets, which have seen every entry up to the consistent index, and in the v2 store, which starts from the last snapshot and
/// sees the entries after it again (docs/adr/0080-one-entry-one-result.md).</para></remarks>
public sealed class Cluster
{
    /// <summary>Go's etcd before 3.6 has no <c>--max-learners</c>.</summary>
    public const int LearnerLimitBeforeV36 = 1;

    private readonly IBackend _backend;
    private readonly V2Store _v2Store;
    private readonly int _maxLearners;
    private volatile ClusterView _current = ClusterView.Empty;
    private MembershipSource _source = MembershipSource.Database;

    /// <param name="maxLearners">Counts only for a new entry that carries no limit, as it does on the member that proposed it.</param>
    public Cluster(IBackend backend, V2Store v2Store, int maxLearners)
    {
        _backend = backend;
        _v2Store = v2Store;
        _maxLearners = maxLearners;
    }

    public ClusterView Current => _current;

    /// <summary>The members that a v2 store lists, for a caller that has no database.</summary>
    public static IReadOnlyList<StoredMember> ReadMembers(V2Store store) => MembershipV2.Load(store).Members;

    public static IReadOnlyList<StoredMember> ReadMembers(IBackend backend) => MembershipBuckets.Load(backend).Members;

    /// <summary>Which source to trust in a database that was just opened.</summary>
    public static MembershipSource ChooseSource(IBackend backend) =>
        StorageVersion.Read(backend).Length > 0 ? MembershipSource.Database : MembershipSource.V2Store;

    /// <summary>The database's version. In a restored snapshot it is the old cluster's, while <see cref="Current"/> has none.</summary>
    public ClusterVersion? ReadStoredVersion() => MembershipBuckets.LoadVersion(_backend);

    /// <summary>Loads the state before the log is replayed; the v2 store was recovered already.</summary>
    /// <exception cref="CorruptException">A record cannot be read.</exception>
    public void Load(MembershipSource source)
    {
        _source = source;
        _current = source == MembershipSource.Database
            ? MembershipBuckets.Load(_backend)
            : MembershipV2.Load(_v2Store) with { Downgrade = MembershipBuckets.LoadDowngrade(_backend) };
    }

    /// <summary>Loads the state after a snapshot that has no v2 document, which Go's etcd may leave from 3.7 on. Only the database knows
    /// the members then. They are copied to the v2 store, because peers up to 3.6 want them in a snapshot.</summary>
    /// <exception cref="CorruptException">A record cannot be read.</exception>
    public void LoadWithoutDocument()
    {
        Load(MembershipSource.Database);
        _v2Store.Clear();
        MembershipV2.Store(_v2Store, _current);
    }

    /// <summary>Makes the copy that was not trusted at the start equal to <see cref="Current"/>; to be called inside the first entry
    /// that the database does not have.</summary>
    public void RepairCopy()
    {
        if (_source == MembershipSource.Database)
            MembershipV2.Repair(_v2Store, _current);
        else
            RepairBuckets();
    }

    /// <summary>Databases of etcd up to 3.5 may hold members of another cluster, or lack some.</summary>
    private void RepairBuckets()
    {
        _source = MembershipSource.Database;
        ClusterView right = _current;
        ClusterView stored = MembershipBuckets.Load(_backend);
        foreach (StoredMember member in stored.Members.Where(member => right.Find(member.Id) is null))
            MembershipBuckets.Delete(_backend, member.Id);
        foreach (ulong id in stored.Removed.Except(right.Removed))
            MembershipBuckets.DeleteRemoved(_backend, id);
        foreach (StoredMember member in right.Members.Where(member => !IsSame(member, stored.Find(member.Id))))
            MembershipBuckets.Store(_backend, member);
        foreach (ulong id in right.Removed.Except(stored.Removed))
            MembershipBuckets.StoreRemoved(_backend, id);
        if (right.Version is { } version && version != stored.Version)
            MembershipBuckets.Store(_backend, version);
    }

    /// <summary>Whether a membership entry is allowed; every member gives the same answer.</summary>
    /// <param name="inDatabase">The database has seen the entry already.</param>
    public MembershipError? Validate(ConfChange change, bool inDatabase)
    {
        (ClusterView view, MembershipChange entry) = (ViewBefore(inDatabase), Decode(change));
        if (inDatabase && entry.IsAddition && !view.WasAdded(change.NodeId))
            return RecallAddition(view, entry);
        return entry.Validate(view, entry.LearnerLimit ?? (view.Version < ClusterVersion.V36 ? LearnerLimitBeforeV36 : _maxLearners));
    }

    /// <summary>Does a membership entry that <see cref="Validate"/> allowed.</summary>
    /// <inheritdoc cref="Validate"/>
    public void Apply(ConfChange change, bool inDatabase)
    {
        MembershipChange entry = Decode(change);
        if (entry.MemberAfter(ViewBefore(inDatabase)) is not { } member)
        {
            MembershipV2.Remove(_v2Store, change.NodeId);
            Change(static (view, id) => view.Without(id), change.NodeId, inDatabase, (backend, id) =>
            {
                MembershipBuckets.Delete(backend, id);
                MembershipBuckets.StoreRemoved(backend, id);
            });
            return;
        }
        if (entry.IsAddition)
            MembershipV2.Add(_v2Store, member);
        else
            MembershipV2.UpdateRaftAttributes(_v2Store, member);
        Keep(member, inDatabase);
    }

    /// <summary>A member published its name and client URLs.</summary>
    /// <returns>False if the member was removed meanwhile.</returns>
    /// <exception cref="InvariantException">The id was never a member here: this member's state differs from the others'.</exception>
    public bool SetAttributes(ulong id, string name, IReadOnlyList<string> clientUrls, bool inDatabase)
    {
        ClusterView view = ViewBefore(inDatabase);
        if (view.Find(id) is not { } member)
        {
            bool wasAdded = view.IsRemoved(id) || _current.WasAdded(id);
            Invariant.Holds(wasAdded, $"failed to update; member unknown: {id:x} publishes itself but was never added");
            return false;
        }
        member = member with { Name = name, ClientUrls = clientUrls };
        MembershipV2.SetAttributes(_v2Store, member);
        Keep(member, inDatabase);
        return true;
    }

    /// <summary>The leader decided on a cluster version.</summary>
    public void SetVersion(ClusterVersion version, bool inDatabase)
    {
        MembershipV2.SetVersion(_v2Store, version);
        Change(static (view, version) => view with { Version = version }, version, inDatabase, MembershipBuckets.Store);
    }

    /// <summary>Whether a downgrade was ever started or cancelled. Its record stays after its end.</summary>
    public bool HasDowngradeRecord => MembershipBuckets.HasDowngradeRecord(_backend);

    /// <summary>A downgrade was started or cancelled. Not part of the v2 store.</summary>
    public void SetDowngrade(DowngradeInfo downgrade, bool inDatabase)
    {
        if (inDatabase)
            return;
        _current = _current with { Downgrade = downgrade };
        MembershipBuckets.Store(_backend, downgrade);
    }

    private void Keep(StoredMember member, bool inDatabase) =>
        Change(static (view, member) => view.With(member), member, inDatabase, MembershipBuckets.Store);

    private void Change<T>(Func<ClusterView, T, ClusterView> change, T value, bool inDatabase, Action<IBackend, T> store)
    {
        if (!inDatabase || _source == MembershipSource.V2Store)
            _current = change(_current, value);
        if (!inDatabase)
            store(_backend, value);
    }

    /// <summary>The membership just before an entry. During a replay, a view that came from the database is ahead of the entry.</summary>
    private ClusterView ViewBefore(bool inDatabase) =>
        inDatabase && _source == MembershipSource.Database ? MembershipV2.Load(_v2Store) : _current;

    /// <summary>Finds the result that an addition first had: the database has the id of each accepted learner.</summary>
    private MembershipError? RecallAddition(ClusterView view, MembershipChange entry)
    {
        (StoredMember added, int? limit) = (entry.Named, entry.LearnerLimit);
        if (_source == MembershipSource.V2Store)
        {
            // Go's etcd before 3.6 may leave its one learner out of the buckets.
            bool isStored = added.IsLearner && MembershipBuckets.Load(_backend).WasAdded(added.Id);
            return entry.Validate(view, limit ?? (isStored ? int.MaxValue : LearnerLimitBeforeV36));
        }
        // Stored by sharp.5: a rejected learner that was left in the v2 store.
        ClusterView accepted = view with { Members = [.. view.Members.Where(member => _current.WasAdded(member.Id))] };
        return entry.Validate(accepted, _current.WasAdded(added.Id) ? limit ?? int.MaxValue : 0);
    }

    private static MembershipChange Decode(ConfChange change)
    {
        try
        {
            return MembershipChange.Read(change);
        }
        catch (FormatException e)
        {
            throw new InvariantException($"the membership entry of {change.NodeId:x} cannot be read: {e.Message}");
        }
    }

    private static bool IsSame(StoredMember left, StoredMember? right) =>
        right is not null
        && left.Name == right.Name
        && left.IsLearner == right.IsLearner
        && left.PeerUrls.SequenceEqual(right.PeerUrls)
        && left.ClientUrls.SequenceEqual(right.ClientUrls);
}
