using Etcd.Protocol.Joining;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Job;

/// <summary>Whether a restore stops the clusters that it replaces. A copy never does.</summary>
internal enum Fencing
{
    /// <summary>They are fenced if the source has an archive that they have written.</summary>
    IfArchived,

    /// <summary>The restore fails if it has no such archive.</summary>
    Required,

    None,
}

/// <summary>What a <see cref="RestoreJob"/> is to do. Each difference between its callers is a field here or in the source.</summary>
internal sealed record RestoreJobRequest(RestoreSource Source, string DataDirectory, NewMembers Members)
{
    /// <summary>The directory of the log; empty if the log is in the data directory.</summary>
    public string WalDirectory { get; init; } = "";

    /// <summary>The revision rises by at least this much.</summary>
    public long Bump { get; init; } = RestorePoint.UsualBump;

    /// <summary>The new cluster runs beside the original. It fences nothing, and gets no claim on the archive.</summary>
    public bool IsCopy { get; init; }

    /// <summary>The old members' ids are not marked as removed, because the new members use certificates that carry those ids.</summary>
    public bool KeepsMemberCertificates { get; init; }

    /// <summary>Clients and users that were removed after the restored moment come back.</summary>
    public bool RevivesClients { get; init; }

    /// <summary>The data that is replaced is of the same cluster, so the source must fit its timeline and its revision.</summary>
    public bool ComparesOldData { get; init; }

    /// <summary>The restore goes on although the old data, or the archive beside a snapshot, has later writes than the source.</summary>
    public bool DiscardsLaterWrites { get; init; }

    /// <summary>The old cluster has stopped, so its archive is not watched for up to 15 s. For callers whose clock stands still.</summary>
    public bool AssumesSilentArchive { get; init; }

    public Fencing Fencing { get; init; }

    /// <summary>Gets the source's set-up, or null, before any data is read. It throws to reject the source, as for missing CAs.</summary>
    public Action<ArchivedSetup?>? CheckSetup { get; init; }

    /// <summary>Gets the old cluster's members, and throws if one of them still runs. The job itself dials nobody.</summary>
    public Func<IReadOnlyList<StoredMember>, CancellationToken, Task>? CheckOldMembersAsync { get; init; }
}
