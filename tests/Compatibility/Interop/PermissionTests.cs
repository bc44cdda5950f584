using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Permissions;
using Etcd.TestKit.Processes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Interop;

/// <summary>The same random requests of the same random users to our server and to a real one: same refusals in the same words, and
/// the same keys in the end.</summary>
/// <remarks>Where a real version is known to be wrong, the request is not made; <see cref="IsKnownWrong34"/> and
/// <see cref="IsKnownWrong35"/> are the list.</remarks>
public sealed class PermissionTests : IDisposable
{
    private const int Requests = 1000;

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(101)]
    [InlineData(102)]
    [InlineData(103)]
    public Task RandomRequests_Etcd34_AnswersTheSame(int seed) => CompareAsync(seed, EtcdProgram.Debian(), IsKnownWrong34);

    [Theory]
    [InlineData(201)]
    [InlineData(202)]
    [InlineData(203)]
    public Task RandomRequests_Etcd35_AnswersTheSame(int seed) => CompareAsync(seed, RealTool.RequireEtcd35("etcd"), static next => IsKnownWrong34(next) || IsKnownWrong35(next));

    // Fixed in 3.4.42 to 3.4.45, after Debian's 3.4.23, and in 3.5.17 to 3.5.30, after Debian's 3.5.16: nested transactions and puts in transactions are not checked in full, a watch from a key
    // on counts as one of that key, and these calls ask for less than they should or for nobody at all.
    private static bool IsKnownWrong34(PermissionCase next) => next.Call.Request switch
    {
        TxnRequest txn => txn.Success.Concat(txn.Failure).Any(static op =>
            op.RequestCase == RequestOp.RequestOneofCase.RequestTxn || (op.RequestPut is { } put && (put.PrevKv || put.Lease != 0))),
        WatchRequest watch => watch.CreateRequest.RangeEnd.Length > 0,
        LeaseGrantRequest or LeaseRevokeRequest or LeaseLeasesRequest or LeaseTimeToLiveRequest => true,
        CompactionRequest or MemberListRequest or AlarmRequest => true,
        _ => RefusesInOtherWords(next),
    };

    // Fixed in 3.5.33.
    private static bool IsKnownWrong35(PermissionCase next) =>
        (next.Call.Request is WatchRequest watch && watch.CreateRequest.RangeEnd.ToStringUtf8() == "\0") || RefusesInOtherWords(next);

    // Up to 3.5 with code Unknown and the prefix "auth:".
    private static bool RefusesInOtherWords(PermissionCase next) => next.Call.Request is HashRequest;

    private async Task CompareAsync(int seed, string real, Func<PermissionCase, bool> isKnownWrong)
    {
        using EtcdProcess ours = EtcdProcess.StartNew(_folder, null, "--bcrypt-cost", "4");
        using EtcdProcess theirs = EtcdProcess.StartNew(_folder, real, "--bcrypt-cost", "4");
        using var ourClient = new Caller(ours.ClientPort);
        using var theirClient = new Caller(theirs.ClientPort);
        var world = new PermissionWorld(seed);
        foreach ((string path, IMessage request) in world.SetUp())
        {
            Assert.Equal("OK", await ourClient.CallAsync("", path, request));
            Assert.Equal("OK", await theirClient.CallAsync("", path, request));
        }
        await ourClient.LogInAsync();
        await theirClient.LogInAsync();
        int made = 0;
        for (int i = 0; i < Requests; i++)
        {
            PermissionCase next = world.Next();
            // Skipped where it was allowed, the model would differ from then on; so it is made on both in any case.
            if (isKnownWrong(next) && next.Expected != PermissionAnswer.Allowed)
                continue;
            made++;
            string our = await ourClient.CallAsync(next.User, next.Call.Path, next.Call.Request);
            string their = await theirClient.CallAsync(next.User, next.Call.Path, next.Call.Request);
            Assert.True(our == their, $"seed {seed}, request {i}: {next.User} {next.Call.Path} {next.Call.Request} (model: {next.Expected})\nours:   {our}\ntheirs: {their}\n{world.Model}");
        }
        Assert.Equal(await theirClient.ContentAsync(), await ourClient.ContentAsync());
        TestContext.Current.SendDiagnosticMessage("seed {0}: {1} requests compared with {2}", seed, made, real);
    }

    /// <summary>Calls one server in the name of the world's users.</summary>
    private sealed class Caller(int port) : IDisposable
    {
        private readonly GrpcChannel _channel = new(new GrpcTarget("127.0.0.1", port), new GrpcChannelOptions());
        private readonly Dictionary<string, string> _tokens = new(StringComparer.Ordinal) { [PermissionWorld.Stranger] = "abcdefghijklmnop.1" };

        public void Dispose() => _channel.Dispose();

        public async Task LogInAsync()
        {
            foreach (string user in PermissionWorld.Users)
            {
                var request = new AuthenticateRequest { Name = user, Password = PermissionWorld.PasswordOf(user) };
                _tokens[user] = (await UnaryAsync<AuthenticateResponse>("", "/etcdserverpb.Auth/Authenticate", request)).Token;
            }
        }

        /// <returns>OK or the whole Go error line.</returns>
        public async Task<string> CallAsync(string user, string path, IMessage request)
        {
            try
            {
                if (request is WatchRequest)
                    return await WatchAsync(user, path, request);
                await UnaryAsync<Empty>(user, path, request);
                return "OK";
            }
            catch (RpcException refusal)
            {
                return refusal.Status.ToString();
            }
        }

        /// <summary>All keys with values and leases, as root sees them.</summary>
        public async Task<string> ContentAsync()
        {
            var everything = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
            RangeResponse response = await UnaryAsync<RangeResponse>("root", "/etcdserverpb.KV/Range", everything);
            return string.Join('\n', response.Kvs.Select(static kv => kv.ToString()));
        }

        private async Task<string> WatchAsync(string user, string path, IMessage request)
        {
            await using IStreamCall<IMessage, WatchResponse> watch = await _channel.OpenStreamAsync(Method<WatchResponse>(path), OptionsOf(user), CancellationToken.None);
            await watch.WriteAsync(request, CancellationToken.None);
            string reason = (await watch.ReadAsync(CancellationToken.None))!.CancelReason;
            return reason.Length == 0 ? "OK" : reason;
        }

        private Task<TResponse> UnaryAsync<TResponse>(string user, string path, IMessage request)
            where TResponse : class, IMessage<TResponse>, new() => _channel.UnaryAsync(Method<TResponse>(path), request, OptionsOf(user), CancellationToken.None);

        private CallOptions OptionsOf(string user)
        {
            var headers = new Etcd.Grpc.Metadata();
            if (_tokens.TryGetValue(user, out string? token))
                headers.Add("token", token);
            return new CallOptions { Metadata = headers, Timeout = TimeSpan.FromSeconds(20) };
        }

        private static GrpcMethod<IMessage, TResponse> Method<TResponse>(string path)
            where TResponse : class, IMessage<TResponse>, new() => new(path, new MessageParser<TResponse>(static () => new TResponse()));
    }
}
