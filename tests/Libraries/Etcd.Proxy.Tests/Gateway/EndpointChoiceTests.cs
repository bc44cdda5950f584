using Etcd.Proxy.Gateway;

namespace Etcd.Proxy.Tests.Gateway;

public sealed class EndpointChoiceTests
{
    private static readonly HashSet<GatewayEndpoint> s_none = [];

    [Fact]
    public void Next_WithoutWeights_TakesTurns()
    {
        GatewayEndpoint[] all = [At(1), At(2), At(3)];
        var choice = new EndpointChoice(all, new Random(1));
        Assert.Equal([1, 2, 3, 1], Enumerable.Range(0, 4).Select(_ => (int)choice.Next(s_none)!.Place.Port));
    }

    /// <summary>RFC 2782: the next priority only when nobody of the first can be reached.</summary>
    [Fact]
    public void Next_PriorityFails_GoesOnToTheNextAndComesBack()
    {
        GatewayEndpoint first = At(1, priority: 5), second = At(2, priority: 10);
        var choice = new EndpointChoice([second, first], new Random(1));
        Assert.Same(first, choice.Next(s_none));
        Assert.True(choice.MarkFailed(first));
        Assert.False(choice.MarkFailed(first));
        Assert.Same(second, choice.Next(s_none));
        Assert.True(choice.MarkAnswered(first));
        Assert.Same(first, choice.Next(s_none));
    }

    /// <summary>RFC 2782: shares by weight; zero has a very small chance.</summary>
    [Fact]
    public void Next_Weights_AreShares()
    {
        GatewayEndpoint heavy = At(1, weight: 30), light = At(2, weight: 10), none = At(3);
        var choice = new EndpointChoice([heavy, light, none], new Random(1));
        Dictionary<GatewayEndpoint, int> counts = Enumerable.Range(0, 20_000).Select(_ => choice.Next(s_none)!).CountBy(static e => e).ToDictionary();
        Assert.InRange((double)counts[heavy] / counts[light], 2.7, 3.3);
        Assert.InRange(counts[none], 100, 300);
    }

    [Fact]
    public void Next_AllFailed_OffersThemOnceMore()
    {
        GatewayEndpoint first = At(1), second = At(2);
        var choice = new EndpointChoice([first, second], new Random(1));
        choice.MarkFailed(first);
        choice.MarkFailed(second);
        GatewayEndpoint offered = choice.Next(s_none)!;
        GatewayEndpoint other = choice.Next(new HashSet<GatewayEndpoint> { offered })!;
        Assert.NotSame(offered, other);
        Assert.Null(choice.Next(new HashSet<GatewayEndpoint> { first, second }));
    }

    [Theory]
    [InlineData("127.0.0.1:2379", "127.0.0.1:2379")]
    [InlineData("http://a.example:1/", "a.example:1")]
    [InlineData("https://[::1]:2379", "[::1]:2379")]
    [InlineData("foo", null)]
    [InlineData("foo:", null)]
    [InlineData("::1:2379", null)]
    [InlineData("http://foo", null)]
    [InlineData("///", null)]
    [InlineData("a:70000", null)]
    public void TryParseEndpoint_Texts_AreHostAndPortOrNothing(string text, string? expected) =>
        Assert.Equal(expected, HostPort.TryParseEndpoint(text, out HostPort? place) ? place.ToString() : null);

    private static GatewayEndpoint At(ushort port, ushort priority = 0, ushort weight = 0) => new(new HostPort("h", port), priority, weight);
}
