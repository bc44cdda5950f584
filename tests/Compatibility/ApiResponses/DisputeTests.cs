using Etcd.Protocol.Requests;
using Etcd.TestKit;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>Examples of the disputes that change keys or the auth revision. The random runs keep these away from Go's member.</summary>
public sealed class DisputeTests
{
    // In base64, YQ== is the key a, which the user may only write, and Yg== is b, for which the user has no right.
    internal const string NestedPut = """{"success":[{"request_txn":{"success":[{"request_put":{"key":"Yg=="}}]}}]}""";
    private const string User = "user0";

    private static readonly Call s_noSpace = Parse("Alarm", """{"action":"ACTIVATE","alarm":"NOSPACE"}""");

    private static readonly Call[] s_setup =
    [
        Parse("UserAdd", """{"name":"user0","password":"secret0"}"""), Parse("RoleAdd", """{"name":"app"}"""),
        Parse("UserGrantRole", """{"user":"user0","role":"app"}"""), Parse("Put", """{"key":"Yg=="}"""),
        Parse("RoleGrantPermission", """{"name":"app","perm":{"permType":"WRITE","key":"YQ=="}}"""), Parse("AuthEnable", "{}"),
    ];

    /// <summary>The last call of each is the disputed one.</summary>
    private static readonly Dictionary<Dispute, Call[]> s_examples = new()
    {
        [Dispute.NestedRights] = [Parse("Txn", NestedPut, User)],
        [Dispute.PutRights] = [Parse("Txn", """{"success":[{"request_put":{"key":"YQ==","prev_kv":true}}]}""", User)],
        [Dispute.RightsUnderAlarm] = [s_noSpace, Parse("DeleteRange", """{"key":"Yg=="}""", User)],
        [Dispute.NestedCost] = [s_noSpace, Parse("Txn", NestedPut)],
        [Dispute.TwoAlarms] =
        [
            s_noSpace, Parse("Alarm", """{"action":"ACTIVATE","alarm":"CORRUPT"}"""),
            Parse("Alarm", """{"action":"DEACTIVATE","alarm":"CORRUPT"}"""), Parse("Put", """{"key":"YQ=="}"""),
        ],
        [Dispute.PermissionRange] = [Parse("RoleGrantPermission", """{"name":"app","perm":{"key":"Yg==","range_end":"YQ=="}}""")],
    };

    public static MatrixTheoryData<string, string> Examples => new(GoProgram.Names, s_examples.Keys.Select(static dispute => dispute.Id));

    public static TheoryData<string> Programs => [.. GoProgram.Names];

    [Theory]
    [MemberData(nameof(Examples))]
    public async Task Example_SplitsOnlyThroughAListedRelease_AndDoctorSaysSo(string program, string id)
    {
        var go = GoProgram.Find(program);
        (Dispute dispute, Call[] calls) = s_examples.Single(each => each.Key.Id == id);
        using var cluster = new MixedCluster(go, usesCertificates: false);
        await cluster.StartAsync();
        foreach (Call call in s_setup.Concat(calls[..^1]))
            Assert.Equal("", (await cluster.SendAsync(Side.Ours, call)).Error);
        bool DoctorSays(string text, params string[] flags) => RealTool.Run(
            OurProgram.Native("etcdctl"),
            [$"--endpoints={cluster[Side.Ours].Endpoint}", "--user=root:secret0", "--command-timeout=1m", "doctor", .. flags])
            .Output.Contains(text, StringComparison.Ordinal);

        Assert.False((await cluster.SendAsync(Side.Ours, calls[^1])).IsOk);
        Assert.Empty(await cluster.CompareAsync());
        await cluster.SendAsync(Side.Go, calls[^1]);

        bool isListed = dispute.Concerns(go.Release);
        Assert.Equal(isListed, (await cluster.CompareAsync()).Count > 0);
        Assert.Equal(isListed, DoctorSays(dispute.Request, "--before-move"));
        Assert.Equal(isListed, DoctorSays("this server runs on m1, and Go's etcd on m2"));
        Assert.False(isListed && DoctorSays("the upgrade is not finished"));
    }

    /// <summary>Go's etcd before 3.7 crashes at an entry with such a field.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public async Task FieldOfTheWrongType_ThroughOurMember_StaysOutOfTheLog(string program)
    {
        const byte FirstFieldAsFixed32 = 0x0d;
        using var cluster = new MixedCluster(GoProgram.Find(program), usesCertificates: false);
        await cluster.StartAsync();
        Call[] calls =
        [
            Parse("LeaseGrant", """{"ID":1,"TTL":900}"""), Parse("LeaseRevoke", """{"ID":1}"""), Parse("Alarm", "{}"),
            Parse("UserAdd", """{"name":"a","password":"b"}"""), Parse("UserChangePassword", """{"name":"a","password":"c"}"""),
        ];

        foreach (Call call in calls)
        {
            Call spoiled = call with { Bytes = ByteString.CopyFrom([.. call.Bytes, FirstFieldAsFixed32, 0, 0, 0, 0]) };
            Assert.Equal("", (await cluster.SendAsync(Side.Ours, spoiled)).Error);
            Assert.Empty(await cluster.CompareAsync());
        }
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task OddUnknownField_ThroughGosMember_IsIgnoredEverywhere(string program)
    {
        using var cluster = new MixedCluster(GoProgram.Find(program), usesCertificates: false);
        await cluster.StartAsync();
        Call[] calls =
        [
            Parse("Put", """{"key":"YQ=="}"""), Parse("Txn", NestedPut), Parse("DeleteRange", """{"key":"YQ=="}"""),
            Parse("LeaseGrant", """{"ID":1,"TTL":900}"""), Parse("LeaseRevoke", """{"ID":1}"""), Parse("Compact", """{"revision":2}"""),
            Parse("RoleAdd", """{"name":"app"}"""), Parse("RoleDelete", """{"role":"app"}"""),
            s_noSpace, Parse("Alarm", """{"action":"DEACTIVATE","alarm":"NOSPACE"}"""),
        ];
        int accepted = 0;

        foreach (byte[] field in Mutator.OddUnknownFields.Select(Convert.FromHexString))
        {
            foreach (Call call in calls.Select(call => call with { Bytes = ByteString.CopyFrom([.. call.Bytes, .. field]) }))
            {
                accepted += (await cluster.SendAsync(Side.Go, call)).IsOk ? 1 : 0;
                Assert.Empty(await cluster.CompareAsync());
            }
        }

        Assert.True(accepted >= calls.Length);
    }

    /// <summary>Each request names the missing key a. Go's etcd before 3.7 would apply it to the key b.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public async Task RangeEndOfLengthZero_ThroughOurMember_MeansOneKeyEverywhere(string program)
    {
        const string Delete = "0a0161" + "1200", VersionIsZero = "0a06" + "1a0161" + "820400", ThenPut = "12051203" + "0a0163";
        using var cluster = new MixedCluster(GoProgram.Find(program), usesCertificates: false);
        await cluster.StartAsync();
        await cluster.SendAsync(Side.Ours, Parse("Put", """{"key":"Yg=="}"""));
        (string Method, string Hex)[] calls = [("Txn", VersionIsZero + ThenPut), ("Txn", "12071a05" + Delete), ("DeleteRange", Delete)];

        foreach ((string method, string hex) in calls)
        {
            Assert.Equal("", (await cluster.SendAsync(Side.Ours, new("", method, ByteString.CopyFrom(Convert.FromHexString(hex))))).Error);
            Assert.Empty(await cluster.CompareAsync());
        }
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task KeyThatIsDeletedAndPutAgain_ThroughOurMember_CannotBeLostAtACompaction(string program)
    {
        using var cluster = new MixedCluster(GoProgram.Find(program), usesCertificates: false);
        await cluster.StartAsync();
        await cluster.SendAsync(Side.Ours, Parse("Put", """{"key":"Yg=="}"""));

        Response replaced = await cluster.SendAsync(Side.Ours, Parse(
            "Txn", """{"success":[{"request_delete_range":{"key":"YQ==","range_end":"AA=="}},{"request_put":{"key":"Yg=="}}]}"""));

        Assert.True(replaced.Is(Etcd.Protocol.Errors.EtcdError.DuplicateKey), replaced.Error);
    }

    /// <summary>A JSON web token keeps the auth revision of its login.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public async Task OldRootToken_ThroughOurMember_RevokesTheLeaseEverywhere(string program)
    {
        using var folder = new TempDirectory();
        await File.WriteAllTextAsync(folder.Combine("secret"), new string('s', 32));
        using var cluster = new MixedCluster(
            GoProgram.Find(program), usesCertificates: false, $"--auth-token=jwt,priv-key={folder.Combine("secret")},sign-method=HS256");
        await cluster.StartAsync();
        Call[] calls =
        [
            Parse("AuthEnable", "{}"), Parse("LeaseGrant", """{"ID":1,"TTL":900}"""), Parse("Put", """{"key":"YQ==","lease":1}"""),
            Parse("RoleAdd", """{"name":"app"}"""), Parse("LeaseRevoke", """{"ID":1}"""),
        ];

        foreach (Call call in calls)
            Assert.Equal("", (await cluster.SendAsync(Side.Ours, call)).Error);

        Assert.Empty(await cluster.CompareAsync());
    }

    internal static Call Parse(string method, string json, string user = Call.Root) =>
        new(user, method, new Call(user, method, ByteString.Empty).Descriptor.InputType.Parser.ParseJson(json));
}
