using Etcd.Cli;
using Etcd.Client;
using Etcd.Grpc;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;
using Etcd.TestKit.Fakes;
using Etcdctl.Cli;
using Etcdctl.Commands.Clients;
using Google.Protobuf;

namespace Etcdctl.Tests.Commands;

/// <summary>The member a has made a change at index 9. The member b lacks the call that lists keys, as sharp.7 and Go's etcd do.</summary>
public sealed class ConfirmationTests
{
    private const string Managed = "# TYPE etcd_pki_renewal_failing gauge\netcd_pki_renewal_failing 0\n";

    [Fact]
    public async Task EarlierMember_ThatIsCutOff_HasNotConfirmed() =>
        Assert.Contains("member b runs an earlier release, and may be cut off", await ConfirmAsync([8]), StringComparison.Ordinal);

    [Fact]
    public async Task EarlierMember_ThatCatchesUp_ConfirmsARemoval() =>
        Assert.Equal("", await ConfirmAsync([8, 9], patience: TimeSpan.FromMinutes(1)));

    [Fact]
    public async Task EarlierMember_DoesNotConfirmARevokedKey() =>
        Assert.Contains("member b runs an earlier release.", await ConfirmAsync([9], key: "5d41"), StringComparison.Ordinal);

    [Theory]
    [InlineData("etcd_server_has_leader 1\n")]
    [InlineData(null)]
    public async Task Member_ThatChecksNoClients_HasNotConfirmed(string? metrics) =>
        Assert.Contains("member b runs without --ca-dir, or is Go's", await ConfirmAsync([9], metrics), StringComparison.Ordinal);

    [Fact]
    public async Task OtherMember_AtTheClientUrl_ConfirmsNothing() =>
        Assert.Contains("member b is not at its client URL", await ConfirmAsync([9], respondsAs: 1), StringComparison.Ordinal);

    /// <param name="applied">The applied indexes that b reports in turn.</param>
    /// <param name="metrics">Null if b lacks that call too.</param>
    /// <returns>Why the command is incomplete; empty if it is done.</returns>
    private static async Task<string> ConfirmAsync(
        ulong[] applied, string? metrics = Managed, string key = "", ulong respondsAs = 2, TimeSpan patience = default)
    {
        ResponseHeader ofA = new() { MemberId = 1 }, ofB = new() { MemberId = respondsAs };
        Member[] members = [new() { ID = 1, Name = "a", ClientURLs = { "a" } }, new() { ID = 2, Name = "b", ClientURLs = { "b" } }];
        var indexes = new Queue<ulong>(applied);
        using var a = new EtcdClient(new ScriptedServer
        {
            OnUnary = (_, request) => request switch
            {
                MemberListRequest { Linearizable: true } => new MemberListResponse { Header = ofA, Members = { members } },
                StatusRequest => new StatusResponse { Header = ofA, RaftAppliedIndex = 9 },
                _ => new KeysResponse { Header = ofA },
            },
        });
        var b = new ScriptedServer
        {
            OnUnary = (_, request) => request switch
            {
                StatusRequest => new StatusResponse { Header = ofB, RaftAppliedIndex = indexes.Dequeue() },
                MetricsRequest when metrics is not null => new MetricsResponse { Header = ofB, Text = ByteString.CopyFromUtf8(metrics) },
                _ => throw new RpcException(new GrpcStatus(StatusCode.Unimplemented, "unknown method")),
            },
        };
        var terminal = new Terminal(Stream.Null, new ByteWriter(Stream.Null), new ByteWriter(Stream.Null), new ToolInput().Environment);
        using var invocation = new Invocation(ClientCommands.Create(), new FlagSet(), terminal, TestContext.Current.CancellationToken);

        await new Confirmation(invocation, key, () => KeySurvey.TakeAsync(a, _ => new EtcdClient(b), patience, invocation.Interrupted))
            .RunAsync();

        return invocation.Outcome is { Ending: not Ending.Done } outcome ? outcome.Reasons.Single() : "";
    }
}
