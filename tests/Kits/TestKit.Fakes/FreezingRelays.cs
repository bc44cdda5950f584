using System.Net;
using System.Net.Sockets;

namespace Etcd.TestKit.Fakes;

/// <summary>Two endpoints that lead to one server. To a client they are two members, of which one can freeze.</summary>
public sealed class FreezingRelays : IDisposable
{
    private readonly TcpListener[] _listeners = [new(IPAddress.Loopback, 0), new(IPAddress.Loopback, 0)];
    private volatile byte[]? _trigger;
    private TcpListener? _frozen;

    public FreezingRelays(int serverPort)
    {
        foreach (TcpListener listener in _listeners)
        {
            listener.Start();
            _ = AcceptAsync(listener, serverPort);
        }
    }

    public string Endpoints => string.Join(',', _listeners.Select(static listener => listener.LocalEndpoint));

    public bool HasFrozen => Volatile.Read(ref _frozen) is not null;

    /// <summary>The next endpoint that receives these bytes passes nothing on from then on.</summary>
    public void FreezeAt(ReadOnlySpan<byte> bytes) => _trigger = bytes.ToArray();

    public void Freeze(int index) => Volatile.Write(ref _frozen, _listeners[index]);

    public void Dispose()
    {
        foreach (TcpListener listener in _listeners)
            listener.Dispose();
    }

    private async Task AcceptAsync(TcpListener listener, int serverPort)
    {
        while (true)
            _ = RelayAsync(listener, await listener.AcceptTcpClientAsync(), serverPort);
    }

    private async Task RelayAsync(TcpListener listener, TcpClient accepted, int serverPort)
    {
        using TcpClient client = accepted, server = new();
        await server.ConnectAsync(IPAddress.Loopback, serverPort);
        _ = CopyAsync(listener, server.GetStream(), client.GetStream(), mayTrigger: false);
        await CopyAsync(listener, client.GetStream(), server.GetStream(), mayTrigger: true);
    }

    private async Task CopyAsync(TcpListener listener, Stream from, Stream to, bool mayTrigger)
    {
        byte[] buffer = new byte[4096];
        while (await from.ReadAsync(buffer) is > 0 and var count)
        {
            if (mayTrigger && _trigger is { } trigger && buffer.AsSpan(0, count).IndexOf(trigger) >= 0)
                Interlocked.CompareExchange(ref _frozen, listener, null);
            if (Volatile.Read(ref _frozen) != listener)
                await to.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
