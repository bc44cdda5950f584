using System.Net;
using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api.Tests;

/// <summary>Ready means that a call succeeds. A member that is starting or whose disk hangs is alive all the same.</summary>
public sealed class ReadinessTests
{
    [Theory]
    [InlineData("get_" + nameof(IMember.IsReady))]
    [InlineData(nameof(IMember.WaitForProgressAsync))]
    public async Task Probes_OfAMemberThatCannotServeWrites_FailExceptForLiveness(string method)
    {
        object Instead(IMember member) => method == nameof(IMember.WaitForProgressAsync) ? ValueTask.FromException(new EtcdException(EtcdError.Timeout)) : false;
        await using ApiServer server = await ApiServer.StartAsync(through: member => InterceptedMember.Wrap(member, method, Instead));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(server, "/health"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(server, "/readyz"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(server, "/health?serializable=true"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(server, "/livez"));
    }

    [Fact]
    public async Task Readyz_OfAMemberWithoutData_FailsAlsoWithoutTheLinearizableRead()
    {
        await using ApiServer server = await ApiServer.StartAsync(
            through: static member => InterceptedMember.Wrap(member, "get_" + nameof(IMember.Readiness), static _ => Readiness.Starting));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync(server, "/readyz?exclude=linearizable_read"));
    }

    private static async Task<HttpStatusCode> StatusAsync(ApiServer server, string path)
    {
        using HttpResponseMessage response = await server.MetricsHttp.GetAsync(new Uri(path, UriKind.Relative), CancellationToken.None);
        return response.StatusCode;
    }
}
