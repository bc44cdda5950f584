using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Etcd.Benchmarks.Load.Sickness;

/// <summary>The two members at the ends of a connection, by their numbers.</summary>
internal readonly record struct Link(int Dialler, int Target)
{
    public bool Has(int member) => Dialler == member || Target == member;
}

/// <summary>Carries the connections between members, so that a link can be delayed, cut or reset without root.</summary>
/// <param name="findOwner">Returns the member that has a socket with this name in <c>/proc/PID/fd</c>.</param>
internal sealed class PeerRelay(Func<string, int> findOwner) : IDisposable
{
    private readonly List<TcpListener> _listeners = [];
    private readonly ConcurrentDictionary<Socket, Link> _sockets = new();

    /// <summary>Milliseconds in each direction. A cut link has an infinite delay, since TCP delivers its bytes once it is back.</summary>
    public Func<Link, double> DelayMs { get; set; } = static _ => 0;

    /// <returns>The address that the member must advertise.</returns>
    public EndPoint Listen(int member, EndPoint peerPort)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _listeners.Add(listener);
        _ = AcceptAsync(listener, member, peerPort);
        return listener.LocalEndpoint;
    }

    public void Reset(int member)
    {
        foreach ((Socket socket, _) in _sockets.Where(open => open.Value.Has(member)).ToArray())
            socket.Close(timeout: 0);
    }

    public void Dispose() => _listeners.ForEach(static listener => listener.Dispose());

    private async Task AcceptAsync(TcpListener listener, int member, EndPoint peerPort)
    {
        while (true)
        {
            Socket accepted = await listener.AcceptSocketAsync();
            _ = Task.Run(() => CarryAsync(accepted, member, peerPort));
        }
    }

    /// <summary>A failure on either side closes both, which is how the members learn of it.</summary>
    private async Task CarryAsync(Socket accepted, int member, EndPoint peerPort)
    {
        using Socket near = accepted, far = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        near.NoDelay = far.NoDelay = true;
        await far.ConnectAsync(peerPort);
        int dialler = findOwner(LoopbackSockets.NameOtherEnd(near)); // TLS hides the name that the dialler sends.
        Link link = _sockets[near] = _sockets[far] = new Link(dialler, member);
        await Task.WhenAny(CopyAsync(near, far, link), CopyAsync(far, near, link));
        _sockets.TryRemove(near, out _);
        _sockets.TryRemove(far, out _);
    }

    private async Task CopyAsync(Socket source, Socket sink, Link link)
    {
        const int LongestSleepMs = 50;
        var queue = Channel.CreateBounded<(long, byte[])>(new BoundedChannelOptions(4096) { AllowSynchronousContinuations = true });
        _ = ReceiveAsync(source, queue.Writer);
        await foreach ((long received, byte[] bytes) in queue.Reader.ReadAllAsync())
        {
            while (DelayMs(link) - Stopwatch.GetElapsedTime(received).TotalMilliseconds is > 0 and double left)
                await Task.Delay((int)Math.Clamp(left, 1, LongestSleepMs));
            await sink.SendAsync(bytes.AsMemory());
        }
    }

    private static async Task ReceiveAsync(Socket source, ChannelWriter<(long, byte[])> queue)
    {
        byte[] buffer = new byte[16 << 10];
        try
        {
            while (await source.ReceiveAsync(buffer.AsMemory()) is > 0 and int length)
                await queue.WriteAsync((Stopwatch.GetTimestamp(), buffer[..length]));
        }
        finally
        {
            queue.TryWrite((Stopwatch.GetTimestamp(), [])); // The end of the connection is delayed like its bytes.
            queue.Complete();
        }
    }
}
