using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>Our other readers of what Go's etcd writes when a request has an unknown field in an odd encoding.</summary>
public sealed class UnknownFieldTests
{
    private static readonly byte[][] s_fields = [.. Mutator.OddUnknownFields.Select(Convert.FromHexString)];

    /// <summary>Go's etcd stores the options of a new user as they were sent.</summary>
    [Theory]
    [MemberData(nameof(DisputeTests.Programs), MemberType = typeof(DisputeTests))]
    public async Task InTheOptionsOfAUser_TheMemberCanMove(string program)
    {
        using var cluster = new MixedCluster(GoProgram.Find(program), usesCertificates: false);
        await cluster.StartAsync();
        foreach ((int index, byte[] field) in s_fields.Index())
        {
            byte[] name = [0x0a, 1, (byte)('a' + index)], noPassword = [0x1a, (byte)(2 + field.Length), 0x08, 1, .. field];
            await cluster.SendAsync(Side.Go, new Call("", "UserAdd", ByteString.CopyFrom([.. name, .. noPassword])));
        }
        EtcdProcess member = cluster[Side.Go];
        string users = member.Ctl.Run("user", "list");
        Assert.StartsWith("a\n", users, StringComparison.Ordinal);
        Assert.Empty(await cluster.CompareAsync());

        member.Stop();
        string dump = Dump("db", member.DataDirectory, "authUsers"), json = Dump("db", member.DataDirectory, "authUsers", "-w=json");
        member.Start(EtcdProgram.Ours);

        Assert.Equal(users, member.Ctl.Run("user", "list"));
        Assert.Equal(users.Count('\n'), dump.AsSpan().Count("user="));
        Assert.Equal(users.Count('\n'), json.AsSpan().Count("\"user\":"));
    }

    [Theory]
    [MemberData(nameof(DisputeTests.Programs), MemberType = typeof(DisputeTests))]
    public async Task InADeletion_AuditLogAndDumpShowTheRequest(string program)
    {
        using var folder = new TempDirectory();
        string audit = folder.Combine("audit.log");
        using var cluster = new ProcessCluster(
            folder, [new(EtcdProgram.Ours, [$"--audit-log-path={audit}"]), new(GoProgram.Find(program).Path, [])], []);
        cluster.Start();
        (EtcdProcess ours, EtcdProcess go) = (cluster.Members[0], cluster.Members[1]);
        using var client = new RawClient(go.Endpoint, certificate: null);
        int deletions = 0;

        foreach (byte[] field in s_fields)
        {
            go.Ctl.Run("put", "a", "1");
            var deletion = new Call("", "DeleteRange", ByteString.CopyFrom([0x0a, 1, (byte)'a', .. field]));
            deletions += (await client.SendAsync(deletion)).IsOk ? 1 : 0;
        }
        ours.Ctl.Run("get", "a");
        ours.Stop();

        Assert.NotEqual(0, deletions);
        Assert.Multiple(
            () => Assert.Equal(deletions, File.ReadAllText(audit).AsSpan().Count("""{"op":"delete","key":"a"}""")),
            () => Assert.Equal(deletions, Dump("log", ours.DataDirectory).AsSpan().Count("delete_range")));
    }

    private static string Dump(params string[] arguments) =>
        RealTool.Run(OurProgram.Native("etcdutl"), ["dump", .. arguments]).Succeeded().Output;
}
