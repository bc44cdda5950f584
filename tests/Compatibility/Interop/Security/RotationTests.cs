using Etcd.Client;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Certificates, CA and revocation list of a running cluster are replaced while 50 clients write: nobody notices but the revoked.</summary>
public sealed class RotationTests : IDisposable
{
    /// <summary>Set to more for a long run: each round replaces everything once.</summary>
    private const string RoundsVariable = "ETCD_INTEROP_ROTATION_ROUNDS";

    private const int KeptClients = 50, FreshClients = 6;

    private readonly TestPki _first = new("first CA"), _second = new("second CA");
    private readonly TempDirectory _folder = new();

    [Fact]
    public async Task Rotation_UnderLoad_FailsNoRequest()
    {
        int rounds = int.TryParse(Environment.GetEnvironmentVariable(RoundsVariable), out int asked) ? asked : 1;
        string trusted = _folder.Combine("trusted.pem"), revoked = _folder.Combine("revoked.crl"), both = _folder.Combine("both.pem");
        Replace(both, _first.CaPem + _second.CaPem);
        Replace(trusted, _first.CaPem);
        File.Copy(_first.Revoke("nobody.crl", "01"), revoked);
        TestPair[] members = [.. Enumerable.Range(0, 3).Select(_ => _first.Issue("member"))];
        using var cluster = new ProcessCluster([.. members.Select(pair => new MemberPlan(EtcdProgram.Ours, Flags(pair, trusted, revoked)))]);
        TestPair[] kept = IssueClients(_first, KeptClients), fresh = IssueClients(_first, FreshClients);
        await using var writers = new SecureWriters([.. cluster.Members.Select(static member => member.Endpoint)], both, kept, fresh);
        await writers.WaitForEachAsync();

        (TestPki old, TestPki next) = (_first, _second);
        for (int round = 0; round < rounds; round++, (old, next) = (next, old))
        {
            await ReplaceMembersAsync(members, old, writers);
            // A change of CA has two stages: both are trusted, everybody gets a new certificate, the old one is trusted no more.
            Replace(trusted, old.CaPem + next.CaPem);
            await ReplaceMembersAsync(members, next, writers);
            IssueClients(next, FreshClients).CopyTo(fresh, 0);
            await writers.WaitForEachAsync();
            Replace(trusted, next.CaPem);
            await writers.WaitForEachAsync();
            await RevokeOneAsync(cluster.Members, next, both, revoked);
            await writers.WaitForEachAsync();
        }
        Assert.All(cluster.Members, static member => Wait.ForText(() => member.Log, "reloaded revocation list"));
        TestContext.Current.SendDiagnosticMessage("{0}", writers);
    }

    public void Dispose()
    {
        _folder.Dispose();
        _first.Dispose();
        _second.Dispose();
    }

    private static string[] Flags(TestPair pair, string trusted, string revoked) =>
    [
        "--cert-file", pair.Cert, "--key-file", pair.Key, "--client-cert-auth", "--trusted-ca-file", trusted, "--client-crl-file", revoked,
        "--peer-cert-file", pair.Cert, "--peer-key-file", pair.Key, "--peer-client-cert-auth", "--peer-trusted-ca-file", trusted, "--peer-crl-file", revoked,
    ];

    private static TestPair[] IssueClients(TestPki authority, int count) =>
        [.. Enumerable.Range(0, count).Select(number => authority.Issue($"client{number}", [TestPki.ClientAuth]))];

    private static async Task ReplaceMembersAsync(TestPair[] members, TestPki authority, SecureWriters writers)
    {
        foreach (TestPair member in members)
        {
            TestPair next = authority.Issue("member");
            Replace(member.Key, await File.ReadAllTextAsync(next.Key));
            Replace(member.Cert, await File.ReadAllTextAsync(next.Cert));
            await writers.WaitForEachAsync();
        }
    }

    /// <summary>As in etcd the list counts when a client connects; open connections stay open.</summary>
    private static async Task RevokeOneAsync(IReadOnlyList<EtcdProcess> members, TestPki authority, string trustedFile, string revoked)
    {
        TestPair leaver = authority.Issue("leaver", [TestPki.ClientAuth]);
        using var inside = new EtcdClient(new EtcdClientOptions { Endpoints = ["https://" + members[0].Endpoint], Tls = SecureWriters.Tls(trustedFile, leaver) });
        await inside.Kv.PutAsync("leaver", "in", CancellationToken.None);
        File.Move(authority.Revoke("next.crl", leaver.Serial), revoked, overwrite: true);
        foreach (EtcdProcess member in members)
        {
            ToolResult refused = await SecureWriters.PutByCurlAsync(member.Endpoint, trustedFile, leaver, "leaver");
            Assert.Contains("certificate revoked", refused.Error, StringComparison.Ordinal);
        }
        await inside.Kv.PutAsync("leaver", "still in", CancellationToken.None);
    }

    /// <summary>Beside the old file, then over it: nobody reads half of one.</summary>
    private static void Replace(string path, string text)
    {
        File.WriteAllText(path + ".new", text);
        File.Move(path + ".new", path, overwrite: true);
    }
}
