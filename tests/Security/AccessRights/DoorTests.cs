using Etcd.Api;
using Etcd.Api.Gateway;

namespace AccessRights;

[OnlyOn(OsKind.Linux, "--statefulset, for the password ports")]
public sealed class DoorTests
{
    private const int Steps = 600;

    private static readonly (string Reason, string[] Routes)[] s_excused =
    [
        ("gRPC's health service is open to all, and shows only whether the member serves",
            ["/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/List", "/grpc.health.v1.Health/Watch"]),
        ("a log-out ends only the token that it brings, and LogoutTests of Etcd.Hosting.Tests has its callers", ["/console/logout"]),
    ];

    public static TheoryData<int> Seeds()
    {
        string usual = Tier.IsLong ? "1-200" : "1-8";
        string range = Environment.GetEnvironmentVariable("ETCD_DOOR_SEEDS") is { Length: > 0 } given ? given : usual;
        int[] ends = [.. range.Split('-').Select(static end => int.Parse(end, provider: null))];
        return [.. Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)];
    }

    [Theory, MemberData(nameof(Seeds))]
    public async Task RandomCalls_AtEveryDoor_FollowTheModel(int seed)
    {
        await using var run = new Run(seed);
        await run.StartAsync();
        for (int step = 0; step < Steps; step++)
            await run.StepAsync();
    }

    [Fact]
    public async Task Routes_OfTheClientPort_AreJudgedOrExcused()
    {
        await using var run = new Run(seed: 3);
        await run.StartAsync();
        string[] routes = RoutesOf(run.Servers.Member.Api);

        HashSet<string> paths = await run.TourAsync();

        IEnumerable<string> judged = paths.Select(path =>
            routes.Where(route => $"{path}/".StartsWith($"{route}/", StringComparison.Ordinal)).MaxBy(static route => route.Length)!);
        Assert.Equal(s_excused.SelectMany(static excuse => excuse.Routes).Order(), routes.Except(judged).Order());
    }

    /// <summary>The JSON gateway's two routes carry those of its own table.</summary>
    private static string[] RoutesOf(EtcdApi api) =>
    [
        .. api.Methods.Methods.Select(static method => method.Path),
        .. api.Http.ClientRoutes.SelectMany(static route =>
            route.Path is "/v3" or "/v3beta" ? GatewayRoutes.Contracts.Keys.Select(name => $"{route.Path}/{name}") : [route.Path]),
    ];
}
