using System.Text;
using Etcd.Audit.Policies;
using Etcd.Audit.Records;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Audit.Tests;

/// <summary>A rule is <c>+</c> (Metadata) or <c>-</c> (None), its verbs, and a prefix after <c>@</c>.</summary>
public sealed class PolicyTests
{
    [Theory]
    [InlineData("+delete -", "txn", "Compare:a Delete:a", true)]
    [InlineData("+delete -", "txn", "Compare:a Put:a", false)]
    [InlineData("+delete -", "lease.revoke", "Deleted:a", true)]
    [InlineData("+delete -", "lease.revoke", "", false)]
    [InlineData("+delete -", "lease.expire", "Deleted:a", true)]
    [InlineData("+delete -", "v2.delete", "Delete:/a", true)]
    [InlineData("+delete -", "v2.expire", "Deleted:/a", true)]
    [InlineData("+put -", "v2.set", "Put:/a", true)]
    [InlineData("+delete@s/ -", "txn", "Put:s/a Delete:b", false)]
    [InlineData("+get@s/", "txn.read", "Get:s/a", true)]
    [InlineData("+get@s/ -", "txn", "Put:b Get:s/a", true)]
    [InlineData("+get@s/ -", "txn", "Compare:s/a Put:b", true)]
    [InlineData("+get@s/ -", "snapshot", "", true)]
    [InlineData("+get@s/", "election.get", "Name:s", true)]
    [InlineData("+get@st/", "election.get", "Name:s", false)]
    [InlineData("+watch@s/t/", "election.get", "Name:s", true)]
    [InlineData("+put@s/ -", "lock", "Name:s", true)]
    [InlineData("+put@s/ -", "election.campaign", "Name:s", true)]
    [InlineData("+put@s/ -", "election.proclaim", "Name:s/a", true)]
    [InlineData("+delete@s/ -", "election.resign", "Name:s/a", true)]
    [InlineData("+delete@s/ -", "unlock", "Name:s/a", true)]
    [InlineData("-lock", "lock", "Name:s", false)]
    [InlineData("+get@/s/ -", "v2.set", "Put:/s/a", true)]
    [InlineData("+get@/s/ -", "v2.delete", "Delete:/s/a", true)]
    [InlineData("+get@/s/", "v2.get", "Get:/", true)]
    [InlineData("+get@/s/t/", "v2.get", "Get:/s", true)]
    [InlineData("+get@/st/", "v2.get", "Get:/s", false)]
    [InlineData("+get@/s/", "get", "Get:/", false)]
    [InlineData("+watch@/s/", "v2.watch", "Watch:/s/a", true)]
    [InlineData("-put", "txn", "Compare:a Put:a (Get:a)", false)]
    [InlineData("-put", "txn", "Put:a Delete:b", true)]
    [InlineData("-get", "txn", "Get:a Put:a", true)]
    [InlineData("-txn", "txn", "Get:a Delete:b", false)]
    [InlineData("-txn +", "txn", "Delete:b", false)]
    [InlineData("-txn +delete", "txn", "Delete:b", true)]
    [InlineData("-put +txn", "txn", "Put:b", true)]
    [InlineData("-put,txn +get@s/", "txn", "Put:b Get:s/a", true)]
    [InlineData("-@e/", "txn", "Compare:e/a Put:e/a", false)]
    [InlineData("-@e/", "txn", "Put:e/a Put:b", true)]
    [InlineData("-@e/", "role.grant-permission", "Permission:e/a", true)]
    [InlineData("-@e/", "role.revoke-permission", "Permission:e/a", true)]
    [InlineData("+@e/ -", "role.grant-permission", "Permission:e/a", true)]
    public void Request_IsDecidedByItsOperations(string rules, string verb, string items, bool isRecorded)
    {
        Subject subject = NewSubject();
        foreach (string item in items.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = item.Trim('(', ')').Split(':');
            subject.Add(Enum.Parse<KeyUse>(parts[0]), Encoding.UTF8.GetBytes(parts[1]), isSkipped: item[0] == '(');
        }
        Assert.Equal(isRecorded, Records(rules, VerbOf(verb), subject));
    }

    [Fact]
    public void DeleteInANestedTransaction_IsADelete()
    {
        var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("a") } };
        var outer = new TxnRequest { Failure = { new RequestOp { RequestTxn = new TxnRequest { Success = { delete } } } } };
        Assert.True(Records("+delete -", Verbs.Txn, SubjectOf(Verbs.Txn, outer)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void WriteThatReturnsThePreviousValue_IsARead(bool returns)
    {
        ByteString key = ByteString.CopyFromUtf8("s/a");
        Subject put = SubjectOf(Verbs.Put, new PutRequest { Key = key, PrevKv = returns });
        Subject delete = SubjectOf(Verbs.Delete, new DeleteRangeRequest { Key = key, PrevKv = returns });
        Assert.Equal((returns, returns), (Records("+get@s/ -", Verbs.Put, put), Records("+get@s/ -", Verbs.Delete, delete)));
    }

    [Fact]
    public void Watch_AfterADiscardedCreateRequest_IsJudgedByTheLast()
    {
        WatchRequest[] parts =
        [
            new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("z") } },
            new() { ProgressRequest = new() },
            new() { CreateRequest = new() { RangeEnd = ByteString.CopyFrom(0) } },
        ];
        Subject subject = NewSubject();
        RequestReader.Read(Verbs.Watch, [.. parts.SelectMany(static part => part.ToByteArray())], branches: null, subject);
        Assert.True(Records("+watch@s/", Verbs.Watch, subject));
    }

    [Fact]
    public void OperationsThatDidNotFit_MayBeAny()
    {
        var subject = new Subject();
        subject.Begin(1);
        subject.Add(KeyUse.Put, "e/a"u8);
        subject.Add(KeyUse.Delete, "s/a"u8);
        Assert.True(Records("-put +delete@s/ -", Verbs.Txn, subject));
    }

    private static bool Records(string rules, Verb verb, Subject subject)
    {
        var policy = new AuditPolicy(rules.Split(' ').Select(static rule =>
        {
            string[] parts = rule[1..].Split('@');
            return new PolicyRule(rule[0] == '+')
            {
                Verbs = parts[0].Length > 0 ? parts[0].Split(',').Select(VerbOf).ToHashSet() : null,
                Prefixes = parts is [_, var prefix] ? [Encoding.UTF8.GetBytes(prefix)] : null,
            };
        }));
        return policy.MayRecord(verb, "ann", isRejected: false) && policy.Records(verb, "ann", isRejected: false, subject);
    }

    private static Verb VerbOf(string name) => Verbs.All.Single(verb => verb.Name == name);

    private static Subject SubjectOf(Verb verb, IMessage request)
    {
        Subject subject = NewSubject();
        RequestReader.Read(verb, request.ToByteArray(), branches: null, subject);
        return subject;
    }

    private static Subject NewSubject()
    {
        var subject = new Subject();
        subject.Begin(1000);
        return subject;
    }
}
