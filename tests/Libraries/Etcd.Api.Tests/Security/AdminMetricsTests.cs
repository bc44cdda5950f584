using System.Net.Http.Headers;
using System.Text;
using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests.Security;

/// <summary>Go's etcd names no caller in its metrics, so a swap must not show callers to those who may not read the keys.</summary>
public sealed class AdminMetricsTests
{
    private const string Family = "etcd_test_callers";

    [Fact]
    public async Task Metrics_WithoutAuthentication_NameCallersOnlyOnTheClientListener()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        server.Api.Http.AdminMetrics.AddSampledGauge(Family, "Callers.", static () => 1);
        Assert.True(await ShowsAsync(server.Http));
        Assert.False(await ShowsAsync(server.MetricsHttp));
    }

    [Fact]
    public async Task Metrics_UnderAuthentication_NameCallersOnlyToRoot()
    {
        await using SecuredServer secured = await SecuredServer.StartAsync();
        secured.Server.Api.Http.AdminMetrics.AddSampledGauge(Family, "Callers.", static () => 1);
        Assert.False(await ShowsAsync(secured.Server.Http));
        Assert.False(await ShowsAsync(secured.Server.Http, "ann:annpw"));
        Assert.True(await ShowsAsync(secured.Server.Http, "root:rootpw"));
    }

    private static async Task<bool> ShowsAsync(HttpClient http, string? credentials = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics");
        if (credentials is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        using HttpResponseMessage response = await http.SendAsync(request, CancellationToken.None);
        string text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(CancellationToken.None);
        return text.Contains(Family, StringComparison.Ordinal);
    }
}
