using System.Text;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace Interop;

/// <summary>A server that is used with known secrets, and its log, audit log and files searched for them.</summary>
public sealed class SecretsInLogTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("info")]
    [InlineData("debug")]
    public void Log_OfAWholeRun_HoldsNoSecret(string level)
    {
        string secretFile = _folder.Combine("hmac-" + level);
        File.WriteAllText(secretFile, "hmac-secret-4f1d");
        foreach (string tokens in new[] { "simple", $"jwt,priv-key={secretFile},sign-method=HS256" })
        {
            string audit = _folder.Combine($"audit-{tokens.Length}/audit.log");
            using EtcdProcess server = EtcdProcess.StartNew(
                _folder, null, "--log-level", level, "--auth-token", tokens, "--bcrypt-cost", "4", "--warning-apply-duration", "1ns",
                "--audit-log-path", audit);
            Etcdctl root = server.Ctl.As("root:root-password-7c2e");
            server.Ctl.Run("user", "add", "root:root-password-7c2e");
            server.Ctl.Run("user", "add", "ann:ann-password-91b3");
            server.Ctl.RunWithInput("changed-password-aa17\n", "user", "passwd", "ann", "--interactive=false");
            Post(server, "auth/user/add", """{"name":"np","password":"unused-password-0a7f","options":{"no_password":true}}""");
            // The errors for these quote the request.
            Post(server, "kv/put", """{"key":"aw==","value":"not-base64-value-17c9!"}""");
            Post(server, "auth/authenticate", """{"name":"root","password":918273645546}""");
            Post(server, "auth/authenticate", """{"name":"root","password":typed-password-c3d0}""");
            server.Ctl.Run("user", "grant-role", "root", "root");
            server.Ctl.Run("auth", "enable");
            Assert.NotEqual(0, server.Ctl.As("ann:wrong-password-5e0d").Try("get", "k").ExitCode);
            Assert.NotEqual(0, server.Ctl.As("ann:changed-password-aa17").Try("put", "k", "refused-value-33f9").ExitCode);
            root.Run("put", "k", "stored-value-d81c");
            root.RunWithInput("value(\"k\") = \"stored-value-d81c\"\n\nput k txn-value-60ab\n\nget k\n\n", "txn");
            Assert.NotEqual(0, root.TryWithInput("", "put", "k", "value-on-no-lease-2b44", "--lease=1234abcd").ExitCode);
            string token = Authenticate(server);
            // A made-up token and a damaged one: the log says that they were refused, not what they were.
            Send(server, "madeUpTokenMadeUp.999");
            Send(server, token + "x");
            server.Stop();
            string[] secrets =
            [
                "root-password-7c2e", "ann-password-91b3", "changed-password-aa17", "wrong-password-5e0d", "hmac-secret-4f1d",
                "refused-value-33f9", "stored-value-d81c", "txn-value-60ab", "value-on-no-lease-2b44", "madeUpTokenMadeUp", token, "$2a$", "JDJhJ",
                "unused-password-0a7f", "not-base64-value-17c9", "918273645546", "typed-password-c3d0",
            ];
            string logs = server.Log + File.ReadAllText(audit);
            foreach (string secret in secrets)
            {
                Assert.DoesNotContain(secret, logs, StringComparison.Ordinal);
                Assert.DoesNotContain(Convert.ToBase64String(Encoding.UTF8.GetBytes(secret)).TrimEnd('='), logs, StringComparison.Ordinal);
            }
            Assert.All(
                Directory.EnumerateFiles(server.DataDirectory, "*", SearchOption.AllDirectories),
                static file => Assert.True(File.ReadAllBytes(file).AsSpan().IndexOf("-password-"u8) < 0, $"{file} has a password"));
            Assert.Contains("ready to serve client requests", server.Log, StringComparison.Ordinal);
        }
    }

    private static void Post(EtcdProcess server, string path, string json)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{server.Endpoint}/v3/{path}");
        request.Content = new StringContent(json);
        http.Send(request).Dispose();
    }

    private static string Authenticate(EtcdProcess server)
    {
        using var channel = NewChannel(server);
        var request = new AuthenticateRequest { Name = "root", Password = "root-password-7c2e" };
        var method = new GrpcMethod<AuthenticateRequest, AuthenticateResponse>(
            "/etcdserverpb.Auth/Authenticate", AuthenticateResponse.Parser);
        return channel.UnaryAsync(method, request, new CallOptions(), CancellationToken.None).GetAwaiter().GetResult().Token;
    }

    private static void Send(EtcdProcess server, string token)
    {
        using var channel = NewChannel(server);
        var headers = new Etcd.Grpc.Metadata();
        headers.Add("token", token);
        var method = new GrpcMethod<RangeRequest, RangeResponse>(
            "/etcdserverpb.KV/Range", RangeResponse.Parser);
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("k") };
        RpcException refusal = Assert.Throws<RpcException>(
            () => channel.UnaryAsync(method, request, new CallOptions { Metadata = headers }, CancellationToken.None).GetAwaiter().GetResult());
        Assert.Equal("etcdserver: invalid auth token", refusal.Status.Message);
    }

    private static GrpcChannel NewChannel(EtcdProcess server) =>
        new(new GrpcTarget("127.0.0.1", server.ClientPort), new GrpcChannelOptions());
}
