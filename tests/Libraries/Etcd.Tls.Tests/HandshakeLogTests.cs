using System.Net;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.Tls.Explaining;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Tls.Tests;

public sealed class HandshakeLogTests
{
    private static readonly TlsRefusal s_notTls = HandshakeTexts.NotTls(ListenerKind.Client);

    private static readonly IPEndPoint s_caller = new(IPAddress.Loopback, 4711);

    [Fact]
    public void Write_SameCauseAndCaller_OncePerMinute()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        var sink = new LogLines();
        Logger logger = sink.Log;
        var log = new HandshakeLog(logger, clock);
        for (int i = 0; i < 5; i++)
            log.Write(ListenerKind.Client, new IPEndPoint(IPAddress.Loopback, 1000 + i), "", s_notTls);
        Assert.Single(sink.All);
        log.Write(ListenerKind.Client, new IPEndPoint(IPAddress.Parse("10.0.0.1"), 1), "", s_notTls);
        log.Write(ListenerKind.Client, s_caller, "", HandshakeTexts.NoCertificate(new TlsSettings()));
        Assert.Equal(3, sink.All.Count);
        clock.Advance(TimeSpan.FromMinutes(1));
        log.Write(ListenerKind.Client, s_caller, "", s_notTls);
        Assert.EndsWith("suppressed=4", sink.All.Last(), StringComparison.Ordinal);
    }

    /// <summary>Whoever has many addresses must not fill the memory.</summary>
    [Fact]
    public void Write_ManyCallers_IsBounded()
    {
        var sink = new LogLines();
        Logger logger = sink.Log;
        var log = new HandshakeLog(logger, new FakeTimeProvider(DateTimeOffset.UtcNow));
        for (int i = 0; i < 10_000; i++)
            log.Write(ListenerKind.Peer, new IPEndPoint(new IPAddress([10, 0, (byte)(i >> 8), (byte)i]), 1), "", s_notTls);
        Assert.Equal(10_000, sink.All.Count);
        log.Write(ListenerKind.Peer, new IPEndPoint(new IPAddress([10, 0, 0, 0]), 1), "", s_notTls);
        Assert.Equal(10_001, sink.All.Count); // Forgotten, so told again.
    }
}
