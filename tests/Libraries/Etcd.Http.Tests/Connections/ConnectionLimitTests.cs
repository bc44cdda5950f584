using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.TestKit;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Http.Tests.Connections;

public sealed class ConnectionLimitTests
{
    [Theory]
    [InlineData(0, 298)]
    [InlineData(8 << 20, 149)]
    [InlineData(20 << 20, 37)]
    public void Memory_TakenByTheState_LeavesFewerConnections(long stateBytes, int expected)
    {
        var lines = new LogLines();
        var memory = new MemoryAccountant(24 << 20);
        memory.Charge(MemoryUse.State, stateBytes);
        var log = new Logger(lines, LogLevel.Info, TimeProvider.System);
        var limit = new ConnectionLimit(new DescriptorBudget(descriptors: 1000), configured: null, 0, log) { Memory = memory };
        ConnectionDelegate serve = limit.Guard(static _ => new TaskCompletionSource().Task);
        Assert.Equal(expected, Enumerable.Range(0, 500).Count(_ => !serve(new DefaultConnectionContext()).IsCompleted));
        Assert.Single(lines.All);
    }

    /// <summary>Each port alone would leave enough descriptors; all together they must, too.</summary>
    [Fact]
    public async Task ClientsAndPeers_ShareTheDescriptors_AndClientsNeverLockPeersOut()
    {
        var lines = new LogLines();
        var log = new Logger(lines, LogLevel.Info, TimeProvider.System);
        var budget = new DescriptorBudget(descriptors: 1000);
        var ending = new TaskCompletionSource();
        ConnectionDelegate clients = new ConnectionLimit(budget, configured: null, ConnectionLimit.ReservedFromClients, log).Guard(_ => ending.Task);
        ConnectionDelegate peers = new ConnectionLimit(budget, configured: null, ConnectionLimit.ReservedFromPeers, log).Guard(_ => ending.Task);
        Task[] served = [.. Enumerable.Range(0, 2000).Select(_ => clients(new DefaultConnectionContext()))];
        Assert.Equal(850, served.Count(static connection => !connection.IsCompleted));
        Task[] members = [.. Enumerable.Range(0, 2000).Select(_ => peers(new DefaultConnectionContext()))];
        Assert.Equal(75, members.Count(static connection => !connection.IsCompleted));
        Assert.Equal(2, lines.All.Count); // Once for each port.
        ending.SetResult();
        await Task.WhenAll([.. served, .. members]);
        Assert.True(clients(new DefaultConnectionContext()).IsCompletedSuccessfully);
        Assert.Equal(2, lines.All.Count);
    }
}
