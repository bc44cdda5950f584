namespace Etcd.Benchmarks.Load.Floor;

/// <summary>One load of <c>benchmarks/Load/upstream</c>.</summary>
/// <param name="WriteBytes">0 for a read.</param>
/// <param name="PerSecond">0 for full speed.</param>
internal sealed record FloorRow(string Title, int Clients, int WriteBytes, int ResponseBytes = 64, int PerSecond = 0, int Watchers = 0)
{
    public static IReadOnlyList<FloorRow> All { get; } =
    [
        new("put, one client", Clients: 1, WriteBytes: 256),
        new("put of 2 KB, 500 a second", Clients: 9, WriteBytes: 2048, PerSecond: 500),
        new("transaction of 2 KB, 100 clients", Clients: 100, WriteBytes: 2048),
        new("list of 2 MB", Clients: 3, WriteBytes: 0, ResponseBytes: 2_048_000),
        new("event, to 500 connections", Clients: 1, WriteBytes: 64, PerSecond: 50, Watchers: 500),
        new("lease renewal, 100 clients", Clients: 100, WriteBytes: 0),
    ];

    /// <summary>How many of some connections a member gets. The first goes to a follower, as it mostly does in a real cluster.</summary>
    public static int ShareOf(int connections, int member) => (connections + member) / 3;
}
