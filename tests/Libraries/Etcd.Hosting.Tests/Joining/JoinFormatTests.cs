using Etcd.Certificates.Errors;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Joining;
using Etcd.Pki.Managed;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>docs/formats/joining.md. The golden files are of version 1, which every later release has to read.</summary>
public sealed class JoinFormatTests
{
    private static readonly byte[] s_key = Count(100, 32);

    private static string Token => Read("token").Trim();

    [Fact]
    public void Token_OfVersion1_IsReadAndWrittenAsItWas()
    {
        var invitation = Invitation.Parse(Token);

        Assert.Equal(("b", 0x1122334455667788UL, 0x8e9e05c52164694dUL), (invitation.Name, invitation.ClusterId, invitation.ReplacedId));
        Assert.Equal(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000), invitation.Expires);
        Assert.Equal(["10.0.0.1:2380", "c.example:2380"], invitation.Addresses);
        Assert.Equal(Count(0, 16), invitation.Secret);
        Assert.Equal(Count(16, 32), invitation.Pin);
        Assert.Equal(0x3e23e8be45cb2601UL, invitation.MemberId);
        Assert.True(Invitation.IsSigned(Token, s_key));
        Assert.False(Invitation.IsSigned(Token, Count(101, 32)));
        Assert.Equal(Token, invitation.ToToken(s_key));
    }

    [Fact]
    public void Token_WithTheFlagForMlDsa_IsReadAndWrittenAsItWas()
    {
        string token = Read("token-ml-dsa").Trim();

        Assert.Equal((false, true), (Invitation.Parse(Token).NeedsMlDsa, Invitation.Parse(token).NeedsMlDsa));
        Assert.Equal(token, Invitation.Parse(token).ToToken(s_key));
    }

    [Fact]
    public void Token_CutOffOrMistypedAnywhere_IsRejected()
    {
        string token = Token;
        for (int i = "etcd1-".Length; i < token.Length; i++)
        {
            foreach (string damaged in new[] { token[..i], token.Remove(i, 1).Insert(i, token[i] == 'Q' ? "g" : "Q") })
                Assert.Equal("the token is cut off or damaged", Assert.Throws<JoinException>(() => Invitation.Parse(damaged)).Message);
        }
    }

    [Theory]
    [InlineData("", "not a token")]
    [InlineData("TOKEN", "not a token")]
    [InlineData("etcd2-AAAA", "newer format")]
    [InlineData("etcd1-ü", "damaged")]
    public void Token_OfAnotherKind_SaysWhich(string token, string error) =>
        Assert.Contains(error, Assert.Throws<JoinException>(() => Invitation.Parse(token)).Message, StringComparison.Ordinal);

    [Fact]
    public void Record_OfVersion1_IsReadAndWrittenAsItWas()
    {
        var record = MemberRecord.Parse(Read("member.state"), "member.state");

        Assert.Equal((MemberStage.Rejoining, 0x8e9e05c52164694dUL, Token), (record.Stage, record.Id, record.Secret));
        Assert.Equal(["https://10.0.0.1:2380", "https://c.example:2380"], record.Peers);
        Assert.Equal(Read("member.state"), record.ToText());
    }

    [Fact]
    public void Record_CutOffAnywhere_IsRejected()
    {
        string text = Read("member.state").TrimEnd();
        for (int length = 0; length < text.Length; length++)
            Assert.Throws<PkiException>(() => MemberRecord.Parse(text[..length], "member.state"));
    }

    [Fact]
    public void InvitationEntries_OfVersion1_AreReadAndWrittenAsTheyWere()
    {
        string[] lines = Read("invitations").TrimEnd().Split('\n');
        var invited = new InvitationEntry("b", 0x3e23e8be45cb2601, 1_800_000_000_000, 0xcdf818194e3a8c32);

        InvitationEntry[] read = [.. InvitationEntry.In(IssuedList.From([.. lines, "v1/invited:1=b", "v1/member:1=a+1"]))];

        Assert.Equal([invited, invited with { IsWithdrawn = true }], read);
        Assert.Equal(lines, read.Select(static entry => entry.Line.Text));
    }

    [Fact]
    public void AskersAndRevocations_OfVersion1_AreReadAndWrittenAsTheyWere()
    {
        const string Key = "00112233445566778899aabbccddeeff";
        string[] lines = Read("askers").TrimEnd().Split('\n');
        var list = IssuedList.From([.. lines, "v1/issued:app:g:k=1+a", "v1/inviter:1=b+99999999999999999+a++", "v1/revoked:app=k"]);
        var app = Holder.Client("app", "0123456789abcdef");
        var alice = new Asker("alice", "fedcba9876543210", "ffeeddccbbaa99887766554433221100");
        var invited = new InvitationOrigin("b", 0x3e23e8be45cb2601, 1_800_000_000_000, alice);

        Assert.Equal(
            [new Asker("ann+b=\nü", "", ""), alice, Asker.Cluster, null], KeyOrigin.Of(list, app, Key).Select(static one => one.Asker));
        Assert.Equal([invited, invited with { IsAdmitted = true }], InvitationOrigin.In(list));
        Assert.Equal([(app, Key)], list.Revocations);
        Assert.Equal(["ann+b=\nü", "alice"], ((string[])["ann+b=\nü", "alice", "app", "b", "settled"]).Where(list.NamesAsker));
        ListEntry[] written =
        [
            .. KeyOrigin.In(list).Select(static one => one.Line), .. InvitationOrigin.In(list).Select(static one => one.Line),
            InvitationOrigin.SettlementOf(0x2e7d2c0000000101), IssuedList.RevocationOf(app, Key),
        ];
        Assert.Equal(lines, written.Select(static entry => entry.Text));
    }

    private static byte[] Count(int first, int length) => [.. Enumerable.Range(first, length).Select(static value => (byte)value)];

    private static string Read(string name) =>
        File.ReadAllText(Path.Combine(TestKit.Golden.Root, "../Libraries/Etcd.Hosting.Tests/Joining/Golden", name));
}
