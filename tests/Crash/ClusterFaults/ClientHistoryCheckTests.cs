using ClusterFaults.Clients;
using ClusterFaults.History;

namespace ClusterFaults;

public sealed class ClientHistoryCheckTests
{
    private static readonly Dictionary<string, Action<ClientHistory>> s_damage = new(StringComparer.Ordinal)
    {
        ["from revision 3 to 5"] = static history => history.Watches[0].Add((new Change(5, "k", "x"), 30)),
        ["} twice"] = static history => history.Watches[0].Add(history.Watches[0][^1]),
        ["different changes"] = static history => history.Watches.Add([]),
        ["written twice"] = static history => history.Watches[0].Add((new Change(4, "k", "v"), 30)),
        ["was told 0"] = static history => history.Writes["v"] = 0,
        ["was told 4"] = static history => history.Writes["lost"] = 4,
        ["outlived"] = static history => history.Leases.Enqueue(("other", 15, false)),
        ["counted as alive"] = static history => history.Leases.Enqueue(("k", 25, false)),
        ["two holders"] = static history => history.Holds.Enqueue((3, 14, 16)),
        ["came after"] = static history => history.Holds.Enqueue((2, 16, 17)),
    };

    public static TheoryData<string> Contradictions => [.. s_damage.Keys];

    [Theory]
    [MemberData(nameof(Contradictions))]
    public void Judge_OneContradiction_IsFound(string words)
    {
        var history = new ClientHistory { Watches = { new() { (new Change(2, "k", "v"), 10), (new Change(3, "k", null), 20) } }, Writes = { ["v"] = 2, ["unknown"] = null } };
        history.Leases.Enqueue(("k", 15, false));
        history.Holds.Enqueue((2, 11, 15));
        Assert.Empty(ClientHistoryCheck.Judge(history));

        s_damage[words](history);

        Assert.Contains(words, Assert.Single(ClientHistoryCheck.Judge(history)), StringComparison.Ordinal);
    }
}
