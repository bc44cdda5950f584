using Etcd.Api.Tests.Support;
using Etcd.Foundation.Health;

namespace Etcd.Api.Tests.Security;

/// <summary>Clients that rely on calls which older releases of Go's etcd did not check.</summary>
public sealed class LegacyClientTests
{
    private const string Expired = "expired.1", Lease = """{"ID":7,"TTL":600,"key":"aw==","lease":7,"revision":1}""";

    private static readonly string[] s_calls =
    [
        "cluster/member/list", "lease/keepalive", "lease/timetolive", "lease/leases", "lease/revoke", "lease/grant", "kv/range", "kv/put",
        "kv/compaction", "maintenance/status", "maintenance/alarm", "maintenance/snapshot",
    ];

    [Theory]
    [InlineData(false, null, "")]
    [InlineData(false, Expired, "")]
    [InlineData(true, null, "cluster/member/list lease/keepalive")]
    [InlineData(true, Expired, "cluster/member/list lease/keepalive")]
    public async Task Caller_WithoutAValidLogin_GetsOnlyWhatTheFlagOpens(bool hasFlag, string? token, string expected)
    {
        await using SecuredServer secured = await StartAsync(hasFlag);
        List<string> served = [];
        foreach (string call in s_calls)
        {
            if (await IsServedAsync(secured, call, token))
                served.Add(call);
        }
        Assert.Equal(expected, string.Join(' ', served));
        Assert.Equal(hasFlag ? 0 : 2, ProblemsOf(secured).Count);
        Assert.Equal(hasFlag, secured.Server.Api.Security.Read().Auth.AdmitsLegacyClients);
    }

    [Fact]
    public async Task RejectedCaller_IsNamed_UntilItsCallSucceeds()
    {
        await using SecuredServer secured = await StartAsync(hasFlag: false);
        Assert.False(await IsServedAsync(secured, "lease/keepalive", Expired));
        HealthProblem problem = Assert.Single(ProblemsOf(secured));
        Assert.Contains("Patroni/3.0.2 at 127.0.0.1", problem.Cause, StringComparison.Ordinal);
        Assert.Contains("--auth-legacy-clients", problem.Fix, StringComparison.Ordinal);

        Assert.True(await IsServedAsync(secured, "lease/keepalive", secured.Root.Value));
        Assert.Empty(ProblemsOf(secured));
    }

    [Fact]
    public async Task Compaction_ByAnOrdinaryUser_IsRejectedAndReported()
    {
        await using SecuredServer secured = await StartAsync(hasFlag: true);
        Assert.False(await IsServedAsync(secured, "kv/compaction", secured.Ann.Value));
        Assert.Contains("compactions", Assert.Single(ProblemsOf(secured)).Summary, StringComparison.Ordinal);
    }

    private static async Task<SecuredServer> StartAsync(bool hasFlag)
    {
        SecuredServer secured = await SecuredServer.StartAsync(options: new ApiOptions { AdmitsLegacyClients = hasFlag });
        Assert.True(await IsServedAsync(secured, "lease/grant", secured.Root.Value));
        Assert.True(await IsServedAsync(secured, "kv/put", secured.Root.Value));
        return secured;
    }

    private static IReadOnlyList<HealthProblem> ProblemsOf(SecuredServer secured) =>
        secured.Server.Member.Health.Run().Single(static result => result.Check == "auth-callers").Problems;

    private static async Task<bool> IsServedAsync(SecuredServer secured, string call, string? token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/" + call) { Content = new StringContent(Lease) };
        request.Headers.Add("User-Agent", "Patroni/3.0.2 Python/3.11.2");
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", token);
        using HttpResponseMessage response = await secured.Server.Http.SendAsync(request);
        return response.IsSuccessStatusCode;
    }
}
