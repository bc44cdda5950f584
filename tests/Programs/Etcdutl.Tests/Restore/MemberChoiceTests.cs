using Etcd.Restoring.Offline;
using Etcd.Store.Membership;
using Etcdutl.Restore;

namespace Etcdutl.Tests.Restore;

public sealed class MemberChoiceTests
{
    private const string A = "a=http://a:1", B = "b=http://b:1", C = "c=http://c:1", X = "x=http://x:1", All = $"{A},{B},{C}";

    private static readonly StoredMember[] s_old =
    [
        Old("a"), Old("b"), Old("c"), Old("learner") with { IsLearner = true }, Old("added") with { Name = "" },
    ];

    [Theory]
    [InlineData("a", All, false, null, All)]
    [InlineData("a", A, false, null, All)] // The first node of kubeadm.
    [InlineData("b", $"{A},{B}", true, null, All)]
    [InlineData("c", $"{A},3e23e8b25a594d01=http://b:1,{C}", true, null, All)] // It joined before b had started.
    [InlineData("a", $"{A},learner=http://learner:1", true, null, All)] // It joined a standby after a failover.
    [InlineData("b", null, true, null, All)] // Discovery.
    [InlineData("x", $"{A},{X}", false, null, $"{A},{X}")]
    [InlineData("x", null, false, null, X)]
    [InlineData("a", All, true, A, A)]
    public void Choose_Settings_GiveOneCluster(string name, string? listed, bool joins, string? given, string cluster) =>
        Assert.Equal(cluster, MemberChoice.Choose(Member(name, listed, joins), given, s_old).ToString());

    [Theory]
    [InlineData("a", $"{A},{X}", false, $"--initial-cluster {All} as in the backup, or --initial-cluster {A},{X} as in the settings")]
    [InlineData("x", $"{A},{X}", true, $"for example --initial-cluster {A},{X}")]
    [InlineData("x", null, true, $"for example --initial-cluster {All},{X}")]
    [InlineData("learner", null, true, "etcdctl member add --learner")]
    [InlineData("x", "x=http://y:1", false, "add --initial-advertise-peer-urls http://y:1")]
    public void Choose_SettingsThatLeaveItOpen_NameTheFlag(string name, string? listed, bool joins, string fix) => Assert.Contains(
        fix, Assert.Throws<OfflineException>(() => MemberChoice.Choose(Member(name, listed, joins), given: null, s_old)).Fix,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("x", null, null, 3, true)]
    [InlineData("x", X, null, 3, true)]
    [InlineData("x", null, X, 3, false)]
    [InlineData("x", null, null, 1, false)]
    [InlineData("x", $"{A},{X}", null, 3, false)]
    [InlineData("a", null, null, 3, false)]
    public void Cluster_ThatShrinksToOneUnasked_IsRejected(string name, string? listed, string? given, int voters, bool isRejected)
    {
        (RestoredMember member, StoredMember[] old) = (Member(name, listed, joins: false), s_old[..voters]);

        InitialCluster chosen = MemberChoice.Choose(member, given, old);

        Assert.Equal(isRejected, Record.Exception(() => MemberChoice.RejectLoneMember(member, given, old, chosen)) is OfflineException);
    }

    private static StoredMember Old(string name) => new(1) { Name = name, PeerUrls = [$"http://{name}:1"] };

    private static RestoredMember Member(string name, string? listed, bool joins) =>
        new(name, "/data", "", $"http://{name}:1", listed, joins, "etcd.conf", Unit: null, new Dictionary<string, string>());
}
