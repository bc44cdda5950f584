using System.Net;
using Etcd.Console.Pages;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console.Tests;

/// <summary>What a member sends for the page.</summary>
public sealed class FileTests
{
    [Fact]
    public void Files_OverTheWire_AreSmall() => Assert.InRange(PageFiles.TotalBytes, 0, 300_000);

    [Theory]
    [InlineData("")]
    [InlineData("keys")]
    [InlineData("../../etc/passwd")]
    public async Task Get_AnyAddressOfThePage_HasTheStrictPolicy(string path)
    {
        DefaultHttpContext context = await GetAsync(path);
        Assert.Equal(PageFiles.ArePresent ? (int)HttpStatusCode.OK : (int)HttpStatusCode.NotFound, context.Response.StatusCode);
        string policy = context.Response.Headers.ContentSecurityPolicy.ToString();
        Assert.StartsWith("default-src 'none'; script-src 'self'; style-src 'self';", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Get_MissingAsset_IsNotFound() => Assert.Equal((int)HttpStatusCode.NotFound, (await GetAsync("assets/gone.js")).Response.StatusCode);

    private static async Task<DefaultHttpContext> GetAsync(string path)
    {
        var context = new DefaultHttpContext();
        context.Request.Method = "GET";
        await PageFiles.HandleAsync(context, path);
        return context;
    }
}
