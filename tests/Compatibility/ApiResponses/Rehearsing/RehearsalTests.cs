using System.Text.Json.Nodes;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace ApiResponses.Rehearsing;

public sealed class RehearsalTests
{
    private const string Ok = "result    ok", Root = "--user=root:secret";

    /// <summary>The log ends in entries that the index in a database of 3.4 does not cover.</summary>
    [Theory]
    [MemberData(nameof(DisputeTests.Programs), MemberType = typeof(DisputeTests))]
    public void WholeLog_IsComparedAndCounted_WithoutKeysInTheReport(string program)
    {
        using var member = new RehearsedMember(program);
        member.Run("put hidden-key hidden-value", "put b 1", "del b", "user add hidden-user:secret", "compaction 4", "lease grant 900");

        string output = member.Rehearse(0, "serves what this server wrote", "-w=json");

        JsonNode report = JsonNode.Parse(output)!;
        var entries = report["entries"]!.AsArray().ToDictionary(static one => (string)one!["kind"]!, static one => (int)one!["count"]!);
        Assert.Equal((2, 1, 1, 1), (entries["Put"], entries["DeleteRange"], entries["Compaction"], entries["LeaseGrant"]));
        Assert.Equal(("ok", 4), ((string)report["result"]!, (int)report["lastRevision"]!));
        Assert.DoesNotContain("hidden", output, StringComparison.Ordinal);
        Assert.Equal(4, (int)member.Server.Ctl.Json("get", "b")["header"]!["revision"]!);
    }

    [Theory]
    [MemberData(nameof(DisputeTests.Programs), MemberType = typeof(DisputeTests))]
    public async Task BusyMember_WithTlsLeasesAndCompactions_IsComparedBetweenTwoSnapshots(string program)
    {
        using var pki = new TestPki();
        TestPair pair = pki.Issue("member");
        using var member = new RehearsedMember(
            program, "--cert-file", pair.Cert, "--key-file", pair.Key, "--client-cert-auth", "--trusted-ca-file", pki.CaFile);
        using var client = new RawClient(member.Server.Endpoint, pair.Load());
        async Task<T> SendAsync<T>(string method, IMessage request) => (await client.SendAsync(new Call("", method, request))).Single<T>();
        await SendAsync<RangeResponse>("Range", new RangeRequest { Key = ByteString.CopyFrom(1) });

        Task rehearsing = Task.Run(() => member.Rehearse(0, Ok, "--duration=5s"));
        for (byte key = 0; !rehearsing.IsCompleted; key++)
        {
            long lease = (await SendAsync<LeaseGrantResponse>("LeaseGrant", new LeaseGrantRequest { TTL = 900 })).ID;
            PutResponse put = await SendAsync<PutResponse>("Put", new PutRequest { Key = ByteString.CopyFrom(key), Lease = lease });
            await (key % 16 == 0
                ? SendAsync<IMessage>("Compact", new CompactionRequest { Revision = put.Header.Revision - 1 })
                : SendAsync<IMessage>("LeaseRevoke", new LeaseRevokeRequest { ID = lease }));
        }
        await rehearsing;
    }

    [Fact]
    public void Snapshot_WithoutLaterWrites_IsNotOk()
    {
        using var member = new RehearsedMember();
        member.Run("put a 1");
        string snapshot = member.SaveSnapshot();
        member.Run("user add root:secret", "auth enable");

        member.Rehearse(1, "needs the role root", snapshot);
        member.Rehearse(2, "no write was compared", snapshot, Root);
        member.Run($"{Root} put a 2");
        member.Rehearse(0, "from revision 2 to 3", snapshot, Root);
    }

    [Fact]
    public async Task Request_ThatThisServerRejects_FailsWithItsEntry()
    {
        using var member = new RehearsedMember();
        member.Run("user add root:secret", "user add ann:secret", "auth enable");
        using var ann = new EtcdClient(new EtcdClientOptions { Endpoints = [member.Server.Endpoint], Credentials = new("ann", "secret") });
        var put = new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = ByteString.CopyFrom(1) } } } };
        await ann.Kv.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestTxn = put } } }, CancellationToken.None);

        Assert.Matches("from revision 2 on, .* a Txn, with .*permission denied", member.Rehearse(1, "result    failed", Root));
    }

    [Fact]
    public async Task Alarm_FailsTheRehearsal()
    {
        using var member = new RehearsedMember();
        member.Run("put a 1");
        using var client = new RawClient(member.Server.Endpoint, certificate: null);
        await client.SendAsync(new Call("", "Alarm", AlarmRequest.Parser.ParseJson("""{"action":"ACTIVATE","alarm":"NOSPACE"}""")));

        member.Rehearse(1, "the alarm NOSPACE is raised");
    }

    [Fact]
    public void Cluster_WithoutAQuorum_IsNotOk()
    {
        using var member = new RehearsedMember();
        member.Run("put a 1", $"member add absent --peer-urls=http://127.0.0.1:{Ports.Next()}");

        member.Rehearse(2, "cannot list the alarms");
    }

    [Fact]
    public void Writes_ThatACompactionHasRemoved_AreNotOk()
    {
        using var member = new RehearsedMember();
        member.Run("put old 1");
        string snapshot = member.SaveSnapshot();
        member.Run("put a 1", "del a", "compaction 4 --physical");

        member.Rehearse(2, "no write was compared", snapshot);
    }

    [Fact]
    public void DataDirectory_BehindASymbolicLink_IsKnownAsTheMembers()
    {
        using var member = new RehearsedMember();
        member.Run("put a 1");
        Directory.Move(member.Server.DataDirectory, member.Folder.Combine("elsewhere"));
        Directory.CreateSymbolicLink(member.Server.DataDirectory, member.Folder.Combine("elsewhere"));

        member.Rehearse(0, Ok);
    }

    [Fact]
    public void EncryptedClientKey_NeedsItsPassword()
    {
        using var pki = new TestPki();
        TestPair own = pki.Issue("member"), client = pki.Encrypt(pki.Issue(), "secret");
        using var member = new RehearsedMember("3.5", "--cert-file", own.Cert, "--key-file", own.Key, "--trusted-ca-file", pki.CaFile);

        member.Rehearse(1, "--key-password-file", $"--cert={client.Cert}", $"--key={client.Key}");
        member.Rehearse(2, "replay", $"--cert={client.Cert}", $"--key={client.Key}", $"--key-password-file={pki.Write("line", "secret")}");
    }

    /// <summary>A program in a container has no file on this machine either.</summary>
    [Fact]
    public void GoProgram_WithoutAFileOnThisMachine_RunsOnlyWithConsent()
    {
        using var folder = new TempDirectory();
        Executable.Copy(EtcdProgram.Debian(), folder.Combine("etcd"));
        using var member = new RehearsedMember(folder.Combine("etcd"));
        member.Run("put a 1");
        File.Delete(folder.Combine("etcd"));
        string consent = $"--go-program=/proc/{member.Server.ProcessId}/exe";

        member.Rehearse(1, consent);
        member.Rehearse(0, Ok, consent);
    }

    [Fact]
    public void ServerOnTheCopy_EndsWithAKilledRehearsal()
    {
        using var member = new RehearsedMember();
        string program = member.Folder.Combine("slow-etcd"), started = member.Folder.Combine("started");
        Executable.Write(program, $"#!/bin/sh\nln -s /proc/$$ {started}\nsleep 1\nkill -KILL $PPID\nexec sleep 300\n");

        Assert.Equal(137, RealTool.Run("/usr/bin/env", member.Command($"--go-program={program}")).ExitCode);

        Wait.Until(() => !Directory.Exists($"{started}/cwd/."), "the server on the copy still runs");
    }

    [Fact]
    public void Variables_BesideFlags_AreJudged()
    {
        using var pki = new TestPki();
        using var member = new RehearsedMember();
        member.Run("put a 1", "user add root:secret", "auth enable");
        string file = pki.Write("variables", $"ETCD_CA_FILE={pki.CaFile}\nETCD_AUTH_LEGACY_CLIENTS=true\nETCD_ENABLE_V2=true\n");
        File.AppendAllText(file, "ETCD_FIRST_TYPO=1\nETCD_SECOND_TYPO=1\n");

        string report = member.Rehearse(0, "Go's etcd ignores ETCD_CA_FILE", Root, $"--env-file={file}");

        Assert.Contains("the v2 API is on", report, StringComparison.Ordinal);
        Assert.Contains("ETCD_FIRST_TYPO", report, StringComparison.Ordinal);
        Assert.Contains("ETCD_SECOND_TYPO", report, StringComparison.Ordinal);
        Assert.DoesNotMatch("LEGACY_CLIENTS|still works", report);
    }

    [Fact]
    public void GoProgram_ThatCannotOpenTheCopy_IsNoWayBack()
    {
        using var member = new RehearsedMember();
        member.Run("put a 1");

        member.Rehearse(1, "invalid downgrade", $"--go-program={EtcdProgram.Debian()}");
        member.Rehearse(2, "is this server", $"--go-program={EtcdProgram.Ours}");
    }

    [Fact]
    public void Snapshot_OfAnotherClusterOrCutOff_IsRejected()
    {
        using RehearsedMember member = new(), other = new();
        member.Run("put a 1");
        string snapshot = other.SaveSnapshot(), file = snapshot.Split('=')[1];

        member.Rehearse(1, "a snapshot of another cluster", snapshot);
        File.WriteAllBytes(file, File.ReadAllBytes(file)[..5000]);
        member.Rehearse(1, "it is cut off", snapshot);
    }

    [Fact]
    public async Task Log_ThatIsPurged_IsReported()
    {
        using var member = new RehearsedMember();
        string snapshot = member.SaveSnapshot(), log = Path.Combine(member.Server.DataDirectory, "member", "wal");
        using var client = new RawClient(member.Server.Endpoint, certificate: null);
        var large = new Call("", "DeleteRange", new DeleteRangeRequest { Key = ByteString.CopyFrom(new byte[1 << 20]) });
        while (Directory.GetFiles(log, "*.wal").Length < 2)
            Assert.True((await client.SendAsync(large)).IsOk);
        File.Delete(Directory.GetFiles(log, "*.wal").Min(StringComparer.Ordinal)!);

        member.Rehearse(1, "does not reach back to the earlier snapshot", snapshot);
    }

    [Fact]
    public void SmallDisk_IsLeftToTheMember()
    {
        using var member = new RehearsedMember();

        ToolResult result = RealTool.Run(
            RealTool.Require("unshare", "util-linux"),
            ["-rm", "sh", "-c", "mount -t tmpfs -o size=100m none $0 && exec \"$@\"", member.Scratch,
                .. member.Command($"--go-program={member.Server.Program}")]);

        Assert.Matches("(?s)the copies need .* free.*--scratch-dir", result.Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Copy_IsRemovedAtASignal_OrAfterAKillByTheNextRun(bool kills)
    {
        using var member = new RehearsedMember();
        using var rehearsal = new ServerProcess("/usr/bin/env", member.Command("--duration=1h"));
        rehearsal.WaitUntil(() => Directory.GetFiles(member.Scratch, "*.db", SearchOption.AllDirectories).Length > 0, "no copy");

        if (kills)
        {
            rehearsal.Kill();
            member.Rehearse(2, "result    incomplete");
        }
        else
        {
            Assert.Equal(1, rehearsal.Stop());
        }

        Assert.Empty(Directory.GetFileSystemEntries(member.Scratch));
        member.Run("put a 1");
    }
}
