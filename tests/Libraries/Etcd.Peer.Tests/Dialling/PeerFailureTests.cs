using System.Net.Sockets;
using Etcd.Peer.Dialling;

namespace Etcd.Peer.Tests.Dialling;

public sealed class PeerFailureTests
{
    /// <summary>Operators of Go's etcd search for these words.</summary>
    [Fact]
    public void Describe_SilentMember_IsATimeoutHoweverItIsWrapped()
    {
        var given = new TaskCanceledException();
        Assert.Equal("i/o timeout", PeerFailure.Describe(given));
        Assert.Equal("i/o timeout", PeerFailure.Describe(new HttpRequestException("An error occurred while sending the request.", given)));
        Assert.Equal("i/o timeout", PeerFailure.Describe(new HttpRequestException("An error occurred.", new IOException("Unable to read data.", new TimeoutException()))));
    }

    [Fact]
    public void Describe_AnythingElse_IsTheCause()
    {
        var refused = new SocketException((int)SocketError.ConnectionRefused);
        Assert.Equal(refused.Message, PeerFailure.Describe(new HttpRequestException("An error occurred while sending the request.", refused)));
    }
}
