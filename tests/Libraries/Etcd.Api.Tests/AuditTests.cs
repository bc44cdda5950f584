using System.Net.Http.Headers;
using Etcd.Api.Records;
using Etcd.Api.Tests.Support;
using Etcd.Audit.Format;
using Etcd.Audit.Policies;
using Etcd.Audit.Reading;
using Etcd.Audit.Records;
using Etcd.Audit.Writing;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>What the audit log says of calls on every route.</summary>
[OnlyOn(OsKind.Linux, "the audit log")]
public sealed class AuditTests : IDisposable
{
    private const string Secret = "SECRET";

    private readonly TempDirectory _folder = new();
    private readonly AuditOptions _audit;

    public AuditTests() => _audit = new AuditOptions { Path = _folder.Combine("log/audit.log") };

    private AuditLine[] Lines =>
    [
        .. new AuditFile("", () => File.Open(_audit.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite)).Read()
            .Select(static each => each.Line!).Where(static line => !line.IsCheckpoint),
    ];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("election/leader", """{"name":"L3M="}""", "election.get")]
    [InlineData("election/leader", "{}", "election.get")]
    [InlineData("election/observe", """{"name":"L3M="}""", "election.get")]
    [InlineData("lease/timetolive", """{"ID":7,"keys":true}""", "lease.get")]
    public async Task ReadThatDoesNotNameItsKeys_HasALine_BeforeItsClientLeaves(string path, string body, string verb)
    {
        _audit.Policy = new([new PolicyRule(Records: true) { Verbs = new HashSet<Verb> { Verbs.Get }, Prefixes = [[.. "/s/"u8]] }]);
        await using ApiServer server = await ApiServer.StartAsync(configure: Audited);
        await server.Client.StatusAsync("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = 7, TTL = 600 });
        await server.Client.StatusAsync(PutPath, new PutRequest { Key = ByteString.CopyFromUtf8("/s/a"), Lease = 7 });

        using var request = new HttpRequestMessage(HttpMethod.Post, $"/v3/{path}") { Content = new StringContent(body) };
        using HttpResponseMessage response = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        await Wait.UntilAsync(() => Lines.Any(line => line.Verb == verb && line.Text("result") == "OK"));
    }

    [Fact]
    public async Task EveryMethod_CalledWithoutAUser_HasALine()
    {
        _audit.Policy = new AuditPolicy([new PolicyRule(Records: true)]);
        var listener = new Listener();
        await using (SecuredServer server = await SecuredServer.StartAsync(Audited))
        {
            server.Server.Api.Records.Add(listener);
            foreach (ServerMethod method in server.Server.Api.Methods.Methods)
            {
                await using var call = await server.Client.OpenAsync<StatusRequest>(method.Path);
                await call.WriteAsync(new StatusRequest(), CancellationToken.None);
                await Record.ExceptionAsync(async () => await call.ReadAsync(new CancellationToken(canceled: method.Name == "Watch")));
            }
            await Wait.UntilAsync(() => server.Server.Api.Methods.Methods.All(method =>
                method.Name == "Watch" || listener.Verbs.ContainsKey(method.Path)));
        }
        Assert.Empty(listener.Verbs.Values.Except(Lines.Where(static line => line.Text("user") == "").Select(static line => line.Verb)));
    }

    [Fact]
    public async Task Default_RecordsChangesAndRejectionsOnce_AndNoSecret()
    {
        string token;
        await using (SecuredServer server = await SecuredServer.StartAsync(Audited))
        {
            (ApiClient client, HttpClient http, token) = (server.Client, server.Server.Http, server.Root.Value);
            await client.StatusAsync(PutPath, Put("app/a", Secret), server.Ann);
            await client.StatusAsync(RangePath, Get("app/a"), server.Ann);
            await client.StatusAsync(RangePath, Get("other"), server.Ann);
            await client.StatusAsync(SecuredServer.Auth + "Authenticate", new AuthenticateRequest { Name = "eve", Password = Secret });
            await server.ManageAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "ann", Password = Secret });
            await (await server.WatchAsync("w", "x")).Watch.DisposeAsync();
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("mallory:SECRET"u8));
            await http.PutAsync($"/v2/keys/a?value={Secret}", null);
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
            await http.PutAsync($"/v2/keys/a?value={Secret}", null);
            await http.PutAsync($"/v2/keys/a?value=1&prevValue=not{Secret}", null);
            await http.PostAsync("/v3/kv/put", new StringContent($$"""{"key":"Zw==","value":"{{Secret}}!"}"""));
            await http.PostAsync("/v3/cluster/member/add", new StringContent($$"""{"peerURLs":["ftp://u:{{Secret}}@127.0.0.1:1"]}"""));
            await http.PostAsync("/v3/lock/lock", new StringContent("""{"name":"bA==","lease":"5"}"""));
        }
        string[] expected =
        [
            "put ann grpc OK put app/a", "get ann grpc PermissionDenied get other", "login  grpc InvalidArgument user eve",
            "user.change-password root grpc OK user ann", "watch  grpc InvalidArgument watch w x",
            "v2.set  http PermissionDenied put /a, user mallory", "v2.set root http OK put /a",
            "v2.set root http FailedPrecondition put /a",
            "put  gateway InvalidArgument ", "member.add root gateway InvalidArgument peerUrls ftp://…@127.0.0.1:1, type voter",
            "txn root gateway NotFound compare l/5, put l/5, get l/5", "lock root gateway Unknown name l, lease 0000000000000005",
        ];
        Assert.Equal(expected.Order(), Lines.SkipWhile(static line => line.Verb != "auth.enable").Skip(1).Select(Describe).Order());
        Assert.Contains("role.grant-permission  grpc OK permission app/ app0, role app, type read", Lines.Select(Describe));
        Assert.All([Secret, "rootpw", "JDJ", token],
            text => Assert.DoesNotContain(text, File.ReadAllText(_audit.Path), StringComparison.Ordinal));
    }

    [Fact]
    public async Task NestedTransaction_ShowsWhichBranchesRan_AndWhatItDeleted()
    {
        await using (ApiServer server = await ApiServer.StartAsync(configure: Audited))
        {
            await server.Client.StatusAsync(PutPath, Put("d/1"));
            var fails = new Compare { Key = Bytes("c"), Target = Compare.Types.CompareTarget.Value, Value = Bytes(Secret) };
            var range = new DeleteRangeRequest { Key = Bytes("d/"), RangeEnd = Bytes("d0") };
            TxnRequest inner =
                new() { Compare = { fails }, Success = { Op(Txn(Op(Put("no")))) }, Failure = { Op(range), Op(Txn(Op(Put("yes")))) } };
            await server.Client.CallAsync<TxnResponse>(TxnPath, new TxnRequest { Success = { Op(inner) }, Failure = { Op(Get("else")) } });
        }
        AuditLine line = Lines[^1];
        Assert.Equal("txn  grpc OK compare c, (put no), delete d/ d0, put yes, (get else), deleted d/1", Describe(line));
        Assert.Equal((true, 3), (line.Flag("succeeded"), line.Number("revision")));
        Assert.StartsWith("127.0.0.1:", line.Text("address"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task EntriesWithoutACall_AreRecorded_WithTheKeysOfTheirLease()
    {
        await using (ApiServer server = await ApiServer.StartAsync(configure: Audited))
        {
            await server.Client.StatusAsync("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = 7, TTL = 1000 });
            await server.Client.StatusAsync(PutPath, Put("k", lease: 7));
            await ProposeAsync(RequestKind.LeaseRevoke, new LeaseRevokeRequest { ID = 7 }, Identity.Server);
            await ProposeAsync(RequestKind.Compaction, new CompactionRequest { Revision = 2 }, Identity.Server);
            await ProposeAsync(RequestKind.Alarm, new AlarmRequest(), Identity.None);
            await ProposeAsync(RequestKind.Put, Put("late"), new Identity("ann", 1));

            ValueTask<ApplyResult> ProposeAsync(RequestKind kind, IMessage request, Identity who) =>
                server.Member.ProposeAsync(kind, request.ToByteArray(), who, CancellationToken.None);
        }
        Assert.Equal(
            ["lease.expire  server OK deleted k, lease 0000000000000007", "compact  server OK revision 2", "put ann  OK put late"],
            Lines[^3..].Select(Describe));
    }

    [Theory]
    [InlineData(AuditMode.Batch, false)]
    [InlineData(AuditMode.Blocking, false)]
    [InlineData(AuditMode.BlockingStrict, true)]
    public async Task BrokenLog_RejectsOnlyInStrictMode_AndOnlyWhatNeedsALine(AuditMode mode, bool rejects)
    {
        _audit.Mode = mode;
        await using ApiServer server = await ApiServer.StartAsync(configure: Audited);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("before"));
        Assert.Equal(mode != AuditMode.Batch, Lines.Any(static line => line.Text("stage") == "received"));
        // The member makes a missing folder again, so the file's place is taken in one step.
        File.CreateSymbolicLink(_folder.Combine("link"), _folder.Combine("missing/file"));
        File.Move(_folder.Combine("link"), _audit.Path, overwrite: true);
        await server.Client.StatusAsync(PutPath, Put("first"));
        await Wait.UntilAsync(() => server.Member.Audit!.Status.Problem is not null);

        Assert.Equal(rejects, await server.Client.StatusAsync(PutPath, Put("k")) == EtcdError.AuditUnavailable);
        Assert.Equal(rejects, !(await server.Http.PutAsync("/v2/keys/a?value=1", null)).IsSuccessStatusCode);
        Assert.Equal(rejects ? 0 : 1, (await server.Client.CallAsync<RangeResponse>(RangePath, Get("k"))).Count);
        Assert.Contains("\netcd_audit_failing 1\n", await server.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    private static string Describe(AuditLine line)
    {
        IEnumerable<string> what = line.Keys.Select(static key => (key, Text: $"{key.Operation} {key.Key} {key.End}".TrimEnd()))
            .Select(static each => each.key.IsSkipped ? $"({each.Text})" : each.Text)
            .Concat(line.Details.Select(static detail => $"{detail.Name} {detail.Value}"));
        return $"{line.Verb} {line.Text("user")} {line.Text("via")} {line.Text("result")} {string.Join(", ", what)}";
    }

    private MemberOptions Audited(MemberOptions options) => options with { Audit = _audit };

    private sealed class Listener : IRecordListener
    {
        public System.Collections.Concurrent.ConcurrentDictionary<string, string> Verbs { get; } = new();

        public void Recorded(in CallRecord record) => Verbs[record.Call.Route] = record.Verb.Name;
    }
}
