using Etcd.Archive.Recovery;
using Etcd.Protocol.Joining;
using Etcd.Restoring.Offline.Restore;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Job;

/// <summary>The new data of a member while it is built beside the old data.</summary>
internal sealed record Draft(MemberReplacement Replacement, MemberRestore Restore)
{
    public string Database => Replacement.Draft.Database;

    /// <summary>Ends a replay into <see cref="Database"/>, and disposes of its state.</summary>
    /// <param name="own">See <see cref="LaterClients.Apply"/>.</param>
    /// <param name="successor">See <see cref="LaterClients.Apply"/>.</param>
    public (StoredContent Content, LaterClients? Clients) Close(ReplayedState state, ArchivedSetup? own, ArchivedSetup? successor = null)
    {
        (long revision, ClusterView cluster) = (state.Kv.CurrentRevision, state.Cluster.Current);
        LaterClients? clients;
        using (state)
        {
            clients = LaterClients.Apply(state.Auth, own, successor);
            state.Commit(); // Closing the file would not report a full disk.
        }
        // Up to etcd 3.5 the v2 store has the true members and version, and the database may not.
        StoredContent content = Restore.ReadContent() with { Members = cluster.Members, Removed = cluster.Removed };
        return (content with { Revision = revision, Version = cluster.Version }, clients);
    }
}
