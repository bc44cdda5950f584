using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Health;
using Etcd.TestKit;
using Etcd.Tls.Explaining;
using Etcd.Tls.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Tls.Tests;

public sealed class CallerTableTests : IDisposable
{
    private readonly TestPki _old = new("old"), _new = new("new");
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);
    private readonly CallerTable _table;

    public CallerTableTests() => _table = new CallerTable(_clock);

    [Fact]
    public async Task RejectedHandshake_IsListedWithItsCause()
    {
        TestPair server = _new.Issue();
        await using TlsServer host = await TlsServer.StartAsync(
            new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, TrustedCaFile = _new.CaFile });
        using HttpClient client = host.NewClient(_new, _old.Issue("dns$(x)"));
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => client.GetStringAsync("/", TestContext.Current.CancellationToken));
        await host.Sink.ShowsAsync(_ => host.Policy.CallerTable.Rejected.Count > 0);
        Assert.Equal(new Caller("127.0.0.1", "dns__x_", "UnknownAuthority"), Assert.Single(host.Policy.CallerTable.Rejected));
        var health = new HealthChecks();
        CallerHealth.Declare([host.Policy], health, "journalctl -u etcd --since -1h");
        Assert.Equal(Severity.Warning, Assert.Single(health.Run()).Level);
    }

    [Theory]
    [InlineData("", "RemoteAlert", "that reject its certificate", "a caller at 10.0.0.9", "give them the present CA file")]
    [InlineData("app", "Expired", "have expired", "\"app\" at 10.0.0.9", "etcdctl client add app")]
    [InlineData("removed", "UnknownAuthority", "does not trust", "\"removed\" at 10.0.0.9", "journalctl")]
    [InlineData("root", "UnknownAuthority", "does not trust", "\"root\" at 10.0.0.9", "journalctl")]
    public void Health_NamesRejectedCallersOnlyInTheCause(string name, string rule, string summary, string cause, string fix)
    {
        HealthProblem problem = Assert.Single(CallerHealth.ProblemsOf(
            [new Caller("10.0.0.9", name, rule)], TlsSide.Client, static one => one == "app", "journalctl -u etcd --since -1h"));
        Assert.EndsWith(summary, problem.Summary, StringComparison.Ordinal);
        Assert.EndsWith(cause, problem.Cause, StringComparison.Ordinal);
        Assert.StartsWith(fix, problem.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Rejected_IsBounded_AndOneAddressCannotPushOthersOut()
    {
        Reject(1, "dns");
        for (int i = 0; i < 40; i++)
            Reject(2, $"name{i}");
        Assert.Equal(1 + CallerTable.MostRejectedPerAddress, _table.Rejected.Count);
        for (int i = 3; i < 50; i++)
            Reject(i, "x");
        Assert.Equal(CallerTable.MostRejected, _table.Rejected.Count);
    }

    [Fact]
    public void Rejected_EndsWithASuccessOrWithTime()
    {
        Reject(1, "dns");
        Reject(2, "dns");
        _table.Accept(From(1), _new.Issue("dns").Load());
        Assert.Equal("10.0.0.2", Assert.Single(_table.Rejected).Address);
        _clock.Advance(TimeSpan.FromMinutes(11));
        Assert.Empty(_table.Rejected);
    }

    [Fact]
    public void Accepted_StaysWhileItIsConnected_AndGivesWayToItsNewCertificate()
    {
        Action close = _table.Accept(From(1), _old.Issue("dns").Load());
        _clock.Advance(TimeSpan.FromDays(30));
        _table.Accept(From(1), _new.Issue("dns").Load())();
        Assert.Equal(2, _table.Accepted.Count);
        close();
        Assert.Equal("new", Assert.Single(_table.Accepted).Detail);
    }

    [Fact]
    public void Accepted_BeyondTheCap_IsFoldedByIssuer()
    {
        using X509Certificate2 certificate = _old.Issue("app").Load();
        for (int i = 0; i < 1000; i++)
            _table.Accept(From(i), certificate);
        Assert.Equal(CallerTable.MostAccepted + 1, _table.Accepted.Count);
        Assert.Contains(new Caller("other", "", "old"), _table.Accepted);
    }

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    private static IPEndPoint From(int host) => new(new IPAddress([10, 0, (byte)(host >> 8), (byte)host]), 1234);

    private void Reject(int host, string name) =>
        _table.Reject(From(host), new TlsRefusal(TlsRule.UnknownAuthority, "", "", "", _old.Issue(name).Load()));
}
