using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace Interop;

/// <summary>JSON web tokens of a real etcd and of ours: each server takes the other's.</summary>
public sealed class JwtTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("RS256", "genrsa -out {0} 2048")]
    [InlineData("PS384", "genrsa -out {0} 2048")]
    [InlineData("ES256", "ecparam -genkey -noout -name prime256v1 -out {0}")]
    [InlineData("ES512", "ecparam -genkey -noout -name secp521r1 -out {0}")]
    [InlineData("HS512", "rand -out {0} 48")]
    public async Task Token_OfOneServer_IsGoodOnTheOther(string method, string openssl)
    {
        string key = _folder.Combine(method);
        RealTool.Run(RealTool.Require("openssl", "openssl"), string.Format(null, openssl, key).Split(' ')).Succeeded();
        string specification = $"jwt,priv-key={key},sign-method={method},ttl=10m";
        using EtcdProcess ours = EtcdProcess.StartNew(_folder, null, "--auth-token", specification, "--bcrypt-cost", "4");
        using EtcdProcess theirs = EtcdProcess.StartNew(_folder, EtcdProgram.Debian(), "--auth-token", specification, "--bcrypt-cost", "4");
        foreach (EtcdProcess server in new[] { ours, theirs })
        {
            server.Ctl.Run("user", "add", "root:pw");
            server.Ctl.Run("user", "grant-role", "root", "root");
            server.Ctl.Run("auth", "enable");
        }
        Assert.Equal("OK", await PutAsync(ours, await LogInAsync(theirs)));
        Assert.Equal("OK", await PutAsync(theirs, await LogInAsync(ours)));
        // After the next change of users both find the old tokens too old, in the same words.
        string token = await LogInAsync(ours);
        ours.Ctl.As("root:pw").Run("role", "add", "r");
        theirs.Ctl.As("root:pw").Run("role", "add", "r");
        Assert.Equal("rpc error: code = InvalidArgument desc = etcdserver: revision of auth store is old", await PutAsync(ours, token));
        Assert.Equal(await PutAsync(theirs, token), await PutAsync(ours, token));
        Assert.Equal(await PutAsync(theirs, token + "x"), await PutAsync(ours, token + "x"));
    }

    private static async Task<string> LogInAsync(EtcdProcess server)
    {
        using GrpcChannel channel = Open(server);
        var method = new GrpcMethod<AuthenticateRequest, AuthenticateResponse>("/etcdserverpb.Auth/Authenticate", AuthenticateResponse.Parser);
        return (await channel.UnaryAsync(method, new AuthenticateRequest { Name = "root", Password = "pw" }, new CallOptions(), CancellationToken.None)).Token;
    }

    private static async Task<string> PutAsync(EtcdProcess server, string token)
    {
        using GrpcChannel channel = Open(server);
        var headers = new Etcd.Grpc.Metadata();
        headers.Add("token", token);
        var method = new GrpcMethod<PutRequest, PutResponse>("/etcdserverpb.KV/Put", PutResponse.Parser);
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") };
        try
        {
            await channel.UnaryAsync(method, request, new CallOptions { Metadata = headers }, CancellationToken.None);
            return "OK";
        }
        catch (RpcException refusal)
        {
            return refusal.Status.ToString();
        }
    }

    private static GrpcChannel Open(EtcdProcess server) => new(new GrpcTarget("127.0.0.1", server.ClientPort), new GrpcChannelOptions());
}
