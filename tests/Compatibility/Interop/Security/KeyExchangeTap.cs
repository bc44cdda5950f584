using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Interop.Security;

/// <summary>Passes connections on to a port, and notes for each whether the server has chosen X25519MLKEM768.</summary>
internal sealed class KeyExchangeTap : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<bool> _choices = new();

    public KeyExchangeTap(int target)
    {
        _listener.Start();
        _ = AcceptAsync(target);
    }

    public string Url => $"https://{_listener.LocalEndpoint}";

    /// <summary>The distinct results so far; true stands for the post-quantum group.</summary>
    public bool[] Choices => [.. _choices.Distinct()];

    // The extension key_share (RFC 8446 §4.2.8) with 1124 bytes, for the group 0x11EC.
    private static ReadOnlySpan<byte> PostQuantumShare => [0x00, 0x33, 0x04, 0x64, 0x11, 0xEC];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(int target)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(), target);
    }

    private async Task RelayAsync(TcpClient accepted, int target)
    {
        using TcpClient client = accepted, server = new();
        await server.ConnectAsync(IPAddress.Loopback, target);
        await Task.WhenAny(client.GetStream().CopyToAsync(server.GetStream()), CopyResponsesAsync(server.GetStream(), client.GetStream()));
    }

    private async Task CopyResponsesAsync(Stream server, Stream client)
    {
        byte[] head = new byte[5];
        await server.ReadExactlyAsync(head);
        byte[] hello = new byte[(head[3] << 8) | head[4]];
        await server.ReadExactlyAsync(hello);
        _choices.Enqueue(hello.AsSpan().IndexOf(PostQuantumShare) >= 0);
        await client.WriteAsync((byte[])[.. head, .. hello]);
        await server.CopyToAsync(client);
    }
}
