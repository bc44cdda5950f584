using System.Text;
using Etcd.Audit.Policies;
using Etcd.Audit.Records;
using Etcd.Hosting.Auditing;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class AuditPolicyTests : IDisposable
{
    private const string Policy = """
        apiVersion: audit.k8s.io/v1
        kind: Policy
        rules:
          - level: Metadata
            verbs: [reads]
            prefixes: [secrets/]
          - level: None
            prefixes: [events/]
            rejected: false
          - level: None
            users: [zoë]
            verbs: ["lease.*"]

        """;

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    public void Policy_HoweverItWasSaved_Decides(string encoding, string lineEnd)
    {
        AuditPolicy policy = Read(Policy.ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));
        Assert.True(Records(Verbs.Get, "secrets/a"));
        Assert.True(Records(Verbs.Get, "a..z"));
        Assert.False(Records(Verbs.Get, "a..secrets/"));
        Assert.False(Records(Verbs.Delete, "events/..events0"));
        Assert.True(Records(Verbs.Delete, "events/..\0"));
        Assert.True(Records(Verbs.Txn, "events/a other"));
        Assert.True(Records(Verbs.Put, "events/a", isRejected: true));
        Assert.False(Records(Verbs.LeaseGrant, "", "zoë"));
        Assert.True(Records(Verbs.LeaseGrant, ""));

        bool Records(Verb verb, string keys, string user = "ann", bool isRejected = false)
        {
            var subject = new Subject();
            subject.Begin(1000);
            foreach (string[] range in keys.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static each => each.Split("..")))
                subject.Add(KeyUse.Get, Encoding.UTF8.GetBytes(range[0]), Encoding.UTF8.GetBytes(range.ElementAtOrDefault(1) ?? ""));
            return policy.MayRecord(verb, user, isRejected) && policy.Records(verb, user, isRejected, subject);
        }
    }

    [Theory]
    [InlineData("", "has no rules")]
    [InlineData("rules:\n\t- level: None", "line 2 is indented with a tab")]
    [InlineData("rules:\n- level: RequestResponse", "line 2: values are never recorded")]
    [InlineData("rules:\n- users: [a]", "line 2: a rule needs 'level")]
    [InlineData("rules:\n- level: None\n  resources: [pods]", "line 3: unknown field 'resources'")]
    [InlineData("rules:\n- level: None\n  users:", "'users' must be a list")]
    [InlineData("rules:\n- level: None\n  verbs: [create]", "line 3: unknown verb 'create'")]
    [InlineData("rules:\n- level: Metadata\n  prefixes: [/a/*]", "a prefix is not a pattern")]
    [InlineData("rules:\n- level: Metadata\n  level: None", "line 3: 'level' comes twice")]
    public void Mistake_StopsTheStart_WithItsLine(string text, string message) =>
        Assert.Contains(message, Assert.Throws<BootException>(() => Read(text, Encoding.UTF8)).Message, StringComparison.Ordinal);

    private AuditPolicy Read(string text, Encoding encoding)
    {
        File.WriteAllText(_folder.Combine("policy.yaml"), text, encoding);
        return PolicyFile.Read(_folder.Combine("policy.yaml"));
    }
}
