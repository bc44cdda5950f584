using Etcd.Cli;
using Etcd.Client;
using Etcd.Grpc;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit.Fakes;
using Etcdctl.Cli;
using Etcdctl.Commands;
using Etcdctl.Commands.Archive;
using Etcdctl.Tests.Real;

namespace Etcdctl.Tests.Commands;

public sealed class ArchiveWaitTests
{
    [Fact, SystemTest]
    public async Task ChangeThatIsArchivedInABareMountPoint_IsNotConfirmed()
    {
        var status = new ArchiveStatusResponse { Url = "file:///share", AppliedIndex = 9, RestorableIndex = 9 };
        Assert.Equal("", await WarningsAsync(status));
        status.Problems.Add(new ArchiveFault { Message = "an old base needs a lost key", SparesNewest = true });
        Assert.Equal("", await WarningsAsync(status));
        status.Problems.Add(new ArchiveFault { Message = "timeline 1 has vanished" });
        Assert.Matches("^Incomplete: .*timeline 1 has vanished.* would give the access back", await WarningsAsync(status));
    }

    [Fact]
    public async Task Rotation_OutlastsAPassingProblem_AndWaitsForTheNewBase()
    {
        ArchiveStatusResponse done = new() { Header = new(), Url = "file:///a", AppliedIndex = 9, RestorableIndex = 9 }, early = new(done);
        done.HasBaseWithPresentKeys = true;
        ArchiveStatusResponse doubtful = new(done) { Problems = { new ArchiveFault { Message = "failed to run the archive's proof" } } };
        var responses = new Queue<ArchiveStatusResponse>([early, early, early, doubtful, done]);
        using var client = new EtcdClient(new ScriptedServer
        {
            OnUnary = (_, request) => request switch
            {
                AlarmRequest => new AlarmResponse(),
                MemberListRequest => new MemberListResponse(),
                _ => responses.Dequeue(),
            },
        });
        using Invocation invocation = NewInvocation();

        await new ArchiveWait(invocation, client) { NeedsNewBase = true }.RunAsync("would need the earlier keys");

        Assert.Empty(responses);
        Assert.False(invocation.Outcome is { Ending: not Ending.Done });
    }

    [Fact]
    public async Task ClusterWithoutAnArchive_GetsNoWarning() => Assert.Equal("", await WarningsAsync(new ArchiveStatusResponse()));

    [Fact]
    public async Task ChangeThatEndsTheCallersOwnRights_IsNotConfirmed() =>
        Assert.Matches("^Incomplete: .*not logged in as root", await WarningsAsync(new() { Url = "file:///share" }, endsRights: true));

    [Fact, SystemTest]
    public async Task RootThatChangesItsOwnPassword_Waits()
    {
        using var members = new OurMembers();
        string archive = Directory.CreateDirectory(members.Folder.Combine("archive")).FullName;
        string endpoint = members.Start(["a"], _ => [$"--archive-url=file://{archive}"])[0];
        await OurMembers.UntilAsync(endpoint, "healthy", "archive", "status");
        await OurMembers.UntilAsync(endpoint, "created", "user", "add", "root:old");
        await OurMembers.UntilAsync(endpoint, "Enabled", "auth", "enable");
        await OurMembers.UntilAsync(endpoint, "OK", "--user=root:old", "put", "k", "v");

        ToolResult changed = await RunAsync("--user=root:old user passwd root --interactive=false");

        Assert.Equal((0, ""), (changed.Code, changed.Complaint));
        Assert.Matches("newest .*revision 2", (await RunAsync("--user=root:new archive status")).Output);

        Task<ToolResult> RunAsync(string command) =>
            Tool.RunAsync(new ToolInput("new\n"), [$"--endpoints={endpoint}", "--command-timeout=30s", .. command.Split(' ')]);
    }

    private static Invocation NewInvocation()
    {
        var terminal = new Terminal(Stream.Null, new ByteWriter(Stream.Null), new ByteWriter(Stream.Null), new ToolInput().Environment);
        return new Invocation(UserCommands.Create(), new FlagSet(), terminal, TestContext.Current.CancellationToken);
    }

    private static async Task<string> WarningsAsync(ArchiveStatusResponse status, bool endsRights = false)
    {
        bool isDenied = false;
        status.Header = new ResponseHeader();
        using var client = new EtcdClient(new ScriptedServer
        {
            OnUnary = (_, request) => request switch
            {
                _ when isDenied => throw new RpcException(new GrpcStatus(EtcdError.UserEmpty.Code, EtcdError.UserEmpty.Message)),
                AlarmRequest => new AlarmResponse(),
                MemberListRequest => new MemberListResponse(),
                _ => status,
            },
        });
        using Invocation invocation = NewInvocation();
        await ArchiveWait.RevokeAsync(invocation, client, () => Task.FromResult(isDenied = endsRights));
        return invocation.Outcome is { Ending: not Ending.Done } outcome ? $"{outcome.Ending}: {outcome.Reasons.Single()}" : "";
    }
}
