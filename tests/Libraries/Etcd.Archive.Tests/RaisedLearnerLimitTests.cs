using Etcd.Archive.Recovery;

namespace Etcd.Archive.Tests;

/// <summary>An archive of commit 151ab25, whose entries carry no learner limit. Never replace its files.</summary>
/// <remarks>Its base says that the limit is 1. Member a added learner b and rejected another. After a restart with a limit of 2 it added
/// learner c, set the v2 key /k, and swapped it by its index. Learner c started a few segments later.</remarks>
public sealed class RaisedLearnerLimitTests
{
    [Fact]
    public async Task Restore_HasTheMembersAndKeysThatTheClusterHad()
    {
        using ReplayedState state = await new GoldenArchive("raised-learner-limit").RestoreAsync(new());

        Assert.Equal(["a", "b", "c"], state.Cluster.Current.Members.Select(static member => member.Name).Order(StringComparer.Ordinal));
        Assert.Equal(("k=last", "swapped"), (GoldenArchive.KeysOf(state), state.V2.ValueOf("/1/k")));
    }
}
