using Etcd.Enrollment.Access;
using Etcd.Pki.Managed;
using Etcd.Store.Membership;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Member 1 has listed its keys, member 2 has not, and member 3 was removed. Client app has a listed key, old has none yet, and
/// those of cut have ended.</summary>
public sealed class AccessRulesTests
{
    private static readonly string[] s_list = ["v1/member:1=peer+server", "v1/root:1=root", "v1/client:app:g=app", "v1/client:cut:g=none"];

    private static readonly AccessRules s_rules = new(
        IssuedList.From(s_list), ClusterView.Empty with { Members = [new StoredMember(1), new StoredMember(2)], Removed = [3] },
        static client => client is { Name: "app" or "old" or "cut", Generation: "g" })
    {
        IsAuthEnabled = true,
        IsCurrent = true,
    };

    /// <param name="acceptedBy">The kinds of CA with which it counts.</param>
    [Theory]
    [InlineData("root", 1, "", "root", "Listed Early Adopted")]
    [InlineData("root", 1, "", "other", "")]
    [InlineData("root", 1, "", "app", "")]
    [InlineData("root", 2, "", "other", "Listed Early Adopted")]
    [InlineData("root", 3, "", "root", "")]
    [InlineData("root", 4, "", "other", "")]
    [InlineData("a", 1, "", "server", "Listed Early Adopted Kept")]
    [InlineData("a", 1, "", "other", "")]
    [InlineData("app", 0, "g", "app", "Listed Early Adopted")]
    [InlineData("app", 0, "g", "other", "Early Adopted")]
    [InlineData("app", 0, "earlier", "app", "")]
    [InlineData("old", 0, "g", "other", "Listed Early Adopted")]
    [InlineData("cut", 0, "g", "other", "Early Adopted")]
    [InlineData("root", 0, "", "other", "Adopted")]
    [InlineData("app", 0, "", "other", "Early Adopted")]
    [InlineData("", 0, "", "other", "Listed Early Adopted")]
    public void ClientPort_TakesOnlyPresentHoldersWithTheirKeys(string name, ulong member, string generation, string key, string acceptedBy)
    {
        var shown = new Credential(new Holder(name, member, generation), default, key);
        Assert.Equal(acceptedBy, string.Join(' ', Enum.GetValues<CaKind>().Where(ca => s_rules.AtClientPort(shown, ca) is null)));
    }

    [Fact]
    public void ClientPort_AfterKeysWereReportedStolen_TakesNoUnlistedKeyOfAnEarlyCa()
    {
        AccessRules rules = s_rules with { List = IssuedList.From([.. s_list, "v1/stolen=1"]) };
        Assert.NotNull(rules.AtClientPort(new Credential(Holder.Client("app", "g"), default, "other"), CaKind.Early));
        Assert.NotNull(rules.AtClientPort(new Credential(Holder.Member("root", 0), default, "other"), CaKind.Adopted));
        Assert.Null(rules.AtClientPort(new Credential(Holder.Operator(1), default, "root"), CaKind.Early));
    }

    [Theory]
    [InlineData("app", "app")]
    [InlineData("app", "unlisted")]
    [InlineData("old", "unlisted")]
    public void ClientPort_TakesARevokedKeyFromNoCa(string name, string key)
    {
        AccessRules rules = s_rules with { List = IssuedList.From([.. s_list, "v1/client:app:g=next", $"v1/revoked:{name}:g={key}"]) };
        var client = Holder.Client(name, "g");

        Assert.All(Enum.GetValues<CaKind>(), ca => Assert.NotNull(rules.AtClientPort(new Credential(client, default, key), ca)));
        Assert.NotNull(rules.AtClientPort(new Credential(client with { IsProxy = true }, default, key), CaKind.Early));
        Assert.Null(rules.AtClientPort(new Credential(client, default, "next"), CaKind.Listed));
    }

    [Fact]
    public void ClientPort_WithoutAQuorum_TakesRootsNewKeyAtItsOwnMemberAndNoOther()
    {
        AccessRules rules = s_rules with { IsCurrent = false, Own = new OwnKeys(1, "peer", "server", "new") };
        Assert.Null(rules.AtClientPort(new Credential(Holder.Operator(1), default, "new"), CaKind.Listed));
        Assert.NotNull(rules.AtClientPort(new Credential(Holder.Operator(1), default, "other"), CaKind.Listed));
        Assert.NotNull(rules.AtClientPort(new Credential(Holder.Operator(4), default, "new"), CaKind.Listed));
    }

    [Theory]
    [InlineData(1, "peer", true, true)]
    [InlineData(1, "other", false, true)]
    [InlineData(2, "other", true, true)]
    [InlineData(3, "peer", false, false)]
    [InlineData(4, "other", false, true)]
    [InlineData(4, "peer", true, true)]
    [InlineData(0, "other", true, true)]
    public void PeerPort_TakesUnknownCallersOnlyWithoutALeader(ulong member, string key, bool withLeader, bool without)
    {
        var shown = new Credential(Holder.Member("b", member), default, key);
        Assert.Equal(withLeader, s_rules.AtPeerPort(shown, CaKind.Listed) is null);
        Assert.Equal(without, (s_rules with { IsCurrent = false }).AtPeerPort(shown, CaKind.Listed) is null);
    }

    [Fact]
    public void PeerPort_RejectsADroppedCa_AndACertificateWithoutAnIdOnceAllMembersAreListed()
    {
        var shown = new Credential(Holder.Member("b", 0), default, "other");
        Assert.NotNull((s_rules with { IsCurrent = false }).AtPeerPort(shown, CaKind.Unknown));
        Assert.NotNull((s_rules with { List = IssuedList.From([.. s_list, "v1/member:2=p+s"]) }).AtPeerPort(shown, CaKind.Listed));
    }

    [Fact]
    public void PeerPort_WithOneCaForAll_RejectsAClientAlsoWithoutALeader() => Assert.NotNull(
        (s_rules with { IsCurrent = false }).AtPeerPort(new Credential(Holder.Client("app", "g"), default, "app"), CaKind.Adopted));

    [Fact]
    public void List_IsWrittenAsItIsRead_AndSkipsOtherVersions()
    {
        Assert.Equal(s_list, IssuedList.From([.. s_list, "v2/root:1=later", "/a/key"]).Entries.Select(static entry => entry.Text));
        Assert.Equal(s_list[..2], new OwnKeys(1, "peer", "server", "root").Entries.Select(static entry => entry.Text));
    }
}
