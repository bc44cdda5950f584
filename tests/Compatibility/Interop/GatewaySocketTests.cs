using System.Net.WebSockets;
using System.Text;
using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>The JSON gateway's WebSockets: the same messages to Debian's etcd and to ours.</summary>
public sealed partial class GatewaySocketTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly TempDirectory _folder = new();

    [Fact]
    public async Task Conversation_WithOurs_EqualsThatWithDebianEtcd()
    {
        using EtcdProcess debian = EtcdProcess.StartNew(_folder, EtcdProgram.Debian());
        using EtcdProcess ours = EtcdProcess.StartNew(_folder);
        Assert.Equal(await TalkAsync(debian), await TalkAsync(ours));
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<string> TalkAsync(EtcdProcess server)
    {
        var heard = new StringBuilder();
        using ClientWebSocket watch = await ConnectAsync(server, "watch"), put = await ConnectAsync(server, "kv/put"), bad = await ConnectAsync(server, "kv/range");
        await SendAsync(watch, """{"create_request":{"key":"YQ=="}}""");
        heard.AppendLine(await ReceiveAsync(watch));
        await SendAsync(put, """{"key":"YQ==","value":"Yg=="}""");
        heard.AppendLine(await ReceiveAsync(put)).AppendLine(await ReceiveAsync(watch));
        await SendAsync(watch, """{"cancel_request":{"watch_id":"0"}}""");
        heard.AppendLine(await ReceiveAsync(watch));
        await SendAsync(bad, "{}");
        heard.AppendLine(await ReceiveAsync(bad));
        return IdPattern.Replace(heard.ToString(), "");
    }

    private static async Task<ClientWebSocket> ConnectAsync(EtcdProcess server, string path)
    {
        var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{server.ClientPort}/v3/{path}"), CancellationToken.None).WaitAsync(s_patience);
        return socket;
    }

    private static Task SendAsync(ClientWebSocket socket, string message) =>
        socket.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);

    private static async Task<string> ReceiveAsync(ClientWebSocket socket)
    {
        byte[] buffer = new byte[16 * 1024];
        WebSocketReceiveResult message = await socket.ReceiveAsync(buffer, CancellationToken.None).WaitAsync(s_patience);
        Assert.True(message.EndOfMessage);
        return $"{message.MessageType} {Encoding.UTF8.GetString(buffer, 0, message.Count)}";
    }

    [GeneratedRegex("\"(cluster_id|member_id|raft_term)\":\"[0-9]+\",?")]
    private static partial Regex IdPattern { get; }
}
