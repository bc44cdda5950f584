using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit.Permissions;
using Google.Protobuf;

namespace Etcd.Api.Tests.Security;

/// <summary>Random users, roles, ranges and requests through the whole server, against a model that looks at each key.</summary>
public sealed class PermissionMatrixTests
{
    private const int RequestsPerWorld = 1500;

    [Theory, SystemTest]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task RandomWorld_EveryAnswer_IsTheModels(int seed)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        var world = new PermissionWorld(seed);
        foreach ((string path, IMessage request) in world.SetUp())
            Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(path, request));
        Dictionary<string, (string, string)[]> metadata = new(StringComparer.Ordinal)
        {
            [PermissionWorld.Nobody] = [],
            [PermissionWorld.Stranger] = [("token", "abcdefghijklmnop.1")],
        };
        foreach (string user in PermissionWorld.Users)
            metadata[user] = [("token", await LoginAsync(server.Client, user))];
        for (int i = 0; i < RequestsPerWorld; i++)
        {
            PermissionCase next = world.Next();
            GrpcStatus status = await CallAsync(server.Client, next.Call.Path, next.Call.Request, metadata[next.User]);
            if (AnswerOf(status) != next.Expected)
                Assert.Fail($"seed {seed}, request {i}: {next.User} {next.Call.Path} {next.Call.Request}: expected {next.Expected}, got {status}\n{world.Model}");
        }
    }

    private static PermissionAnswer AnswerOf(GrpcStatus status)
    {
        if (status == EtcdError.PermissionDenied)
            return PermissionAnswer.Denied;
        if (status == EtcdError.UserEmpty)
            return PermissionAnswer.NoUser;
        return status == EtcdError.InvalidAuthToken ? PermissionAnswer.BadToken : PermissionAnswer.Allowed;
    }

    private static async Task<GrpcStatus> CallAsync(ApiClient client, string path, IMessage request, (string, string)[] metadata)
    {
        if (request is not WatchRequest)
            return await client.StatusAsync(path, request, metadata);
        await using IStreamCall<IMessage, WatchResponse> watch = await client.OpenAsync<WatchResponse>(path, metadata);
        await watch.WriteAsync(request, CancellationToken.None);
        string reason = (await watch.ReadAsync(CancellationToken.None))!.CancelReason;
        return new[] { EtcdError.PermissionDenied, EtcdError.UserEmpty, EtcdError.InvalidAuthToken }
            .Select(GrpcStatus.FromEtcdError).FirstOrDefault(status => status.ToString() == reason, GrpcStatus.Ok);
    }

    private static async Task<string> LoginAsync(ApiClient client, string user) =>
        (await client.CallAsync<AuthenticateResponse>("/etcdserverpb.Auth/Authenticate", new AuthenticateRequest { Name = user, Password = PermissionWorld.PasswordOf(user) })).Token;
}
