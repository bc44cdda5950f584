using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Http.Tests.Support;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Http.Tests.Connections;

public sealed class ConnectionLimitTests
{
    [Theory]
    [InlineData(0, 100)]
    [InlineData(600, 40)]
    [InlineData(5000, 5)]
    public void Memory_TakenByOtherThings_LeavesFewerConnections(long othersBytes, int expected)
    {
        var lines = new LogLines();
        var claims = new MemoryClaim[2];
        claims[0] = new MemoryClaim(claims, unitBytes: 10, sureBytes: 50, togetherBytes: 1000);
        claims[1] = new MemoryClaim(claims, unitBytes: 1, sureBytes: 0, togetherBytes: 1000) { Count = () => othersBytes };
        var limit = new ConnectionLimit(new DescriptorBudget(descriptors: 1000), configured: null, 0, new Logger(lines, LogLevel.Info, TimeProvider.System)) { Claim = claims[0] };
        ConnectionDelegate serve = limit.Guard(static _ => new TaskCompletionSource().Task);
        Assert.Equal(expected, Enumerable.Range(0, 200).Count(_ => !serve(new DefaultConnectionContext()).IsCompleted));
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
