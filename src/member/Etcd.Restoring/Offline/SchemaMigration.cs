using System.Text;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Offline;

/// <summary>Brings the database of a stopped member to the layout of another etcd version, one minor version after the other.</summary>
/// <remarks>The layouts differ in one record only, which says which version's layout it is. So what matters is the check before a step down: the other
/// version must understand what is still in the log.</remarks>
public sealed class SchemaMigration(IFileSystem files, MemberFolders folders, OfflineDatabase databases, Keyring keys, Logger log)
{
    // The kind of raft request that exists to test this check (docs/formats/disk.md#raft-requests); all others are as old as 3.5.
    private const int DowngradeVersionTest = 9900;

    private static readonly ClusterVersion s_newest = new(3, 7, 0);

    /// <param name="target">X.Y.0, from 3.5.0 on.</param>
    /// <param name="force">Write the record although a check failed.</param>
    /// <exception cref="OfflineException">The layout is not known, or the other version could not work with it.</exception>
    public void Run(ClusterVersion target, bool force)
    {
        using BoltDatabase database = databases.Write(folders.Database);
        StoredVersions stored = ReadVersions(database);
        if (stored.Layout is not { } current)
        {
            log.Error("failed to detect storage version. Please make sure you are using data dir from etcd v3.5 and older");
            throw new OfflineException(
                "missing term information", "the directory is etcd 3.4's, or 3.5 has not taken a snapshot in it yet: start etcd 3.5 on it first, and write something");
        }
        if (current == target)
        {
            log.Info("storage version up-to-date", ("storage-version", Short(current)));
            return;
        }
        try
        {
            CheckSteps(current, target);
        }
        catch (OfflineException refusal) when (force)
        {
            log.Info("normal migrate failed, trying with force", ("error", refusal.Message));
            Force(database, target);
            return;
        }
        StoredVersions.SetStorage(database, target);
        for (ClusterVersion step = current; step != target;)
        {
            step = step with { Minor = step.Minor + Math.Sign(target.Minor - step.Minor) };
            log.Info("updated storage version", ("new-storage-version", step.ToString()));
        }
        WarnOfCluster(stored.Cluster, target);
    }

    private static StoredVersions ReadVersions(BoltDatabase database)
    {
        using BoltReadTransaction transaction = database.BeginRead();
        return StoredVersions.Read(transaction);
    }

    private void Force(BoltDatabase database, ClusterVersion target)
    {
        StoredVersions.SetStorage(database, target);
        if (target < ClusterVersion.V36)
            log.Warn("forcefully cleared storage version");
        else
            log.Warn("forcefully set storage version", ("storage-version", Short(target)));
    }

    private void CheckSteps(ClusterVersion current, ClusterVersion target)
    {
        if (current.Major != target.Major)
            throw new OfflineException("cannot create migration plan: changing major storage version is not supported");
        ClusterVersion highest = current > target ? current : target;
        if (highest > s_newest)
        {
            ClusterVersion unknown = current > s_newest ? current : s_newest with { Minor = s_newest.Minor + 1 };
            throw new OfflineException($"cannot create migration plan: version \"{unknown}\" is not supported", "use the etcdutl of that version");
        }
        if (target < current && NewestInLog() is { } needed && target < needed)
        {
            throw new OfflineException(
                $"cannot downgrade storage, WAL contains newer entries, as the target version ({target}) is lower than the version ({needed}) detected from WAL logs",
                "start the member once more and let it take a snapshot: entries before that do not count");
        }
    }

    private ClusterVersion? NewestInLog()
    {
        ClusterVersion? newest = null;
        foreach (Entry entry in StoppedMember.Read(files, folders, keys).Entries)
        {
            if (entry.Type != EntryType.Normal || entry.Data.IsEmpty)
                continue;
            RaftRequestFields request = RaftRequestFields.Parse(entry.Data.Span);
            if (request.Variant == DowngradeVersionTest && VersionIn(entry.Data.Span[request.Body]) is { } version && (newest is null || version > newest))
                newest = version;
        }
        return newest;
    }

    // DowngradeVersionTestRequest: 1 ver.
    private static ClusterVersion? VersionIn(ReadOnlySpan<byte> request)
    {
        var reader = new WireReader(request);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == 1)
                return ClusterVersion.TryParse(Encoding.UTF8.GetString(reader.ReadBytes(type)), out ClusterVersion version) ? version : null;
            reader.Skip(type);
        }
        return null;
    }

    /// <summary>An older server also checks the cluster version.</summary>
    private void WarnOfCluster(ClusterVersion? cluster, ClusterVersion target)
    {
        if (cluster is { } version && version > target)
        {
            log.Warn(
                "the cluster has agreed on a newer version, so the older etcd will refuse to start here; start the newer one, run `etcdctl downgrade enable`, and migrate then; or restore a snapshot",
                ("cluster-version", version.ToString()), ("target-version", target.ToString()));
        }
    }

    private static string Short(ClusterVersion version) => $"{version.Major}.{version.Minor}";
}
