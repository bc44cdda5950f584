using Etcd.Server.Lifecycle;

namespace Etcd.Server.Tests.Lifecycle;

/// <summary>The table in docs/internals/start.md#identity. Each row names the facts that hold.</summary>
public sealed class IdentityRuleTests
{
    [Theory]
    [InlineData("listed", DataOrigin.Original)]
    [InlineData("alias", DataOrigin.Original)]
    [InlineData("", DataOrigin.Copy)]
    [InlineData("alone", DataOrigin.Moved)]
    [InlineData("alone listed", DataOrigin.Original)]
    [InlineData("running listed", DataOrigin.Duplicate)]
    [InlineData("running", DataOrigin.Copy)]
    [InlineData("running alias", DataOrigin.Copy)]
    [InlineData("running moved-from", DataOrigin.Copy)]
    [InlineData("running seen revoked listed", DataOrigin.Duplicate)]
    [InlineData("seen listed", DataOrigin.Duplicate)]
    [InlineData("seen alias", DataOrigin.Copy)]
    [InlineData("seen moved-from", DataOrigin.Copy)]
    [InlineData("seen revoked", DataOrigin.Copy)]
    [InlineData("seen revoked listed", DataOrigin.Original)]
    [InlineData("seen revoked moved-from", DataOrigin.DeclaredMove)]
    [InlineData("moved-from", DataOrigin.DeclaredMove)]
    [InlineData("moved-from alias", DataOrigin.DeclaredMove)]
    [InlineData("moved-from listed", DataOrigin.DeclaredMove)]
    [InlineData("same-place", DataOrigin.Original)]
    [InlineData("other-place listed", DataOrigin.Moved)]
    [InlineData("other-place", DataOrigin.Copy)]
    public void Decide_Facts_GiveTheOrigin(string holding, DataOrigin expected)
    {
        string[] words = holding.Split(' ');
        var facts = new IdentityFacts
        {
            IsListedHere = Holds("listed"),
            IsListedByAlias = Holds("alias"),
            IsListedAtMovedFrom = Holds("moved-from"),
            HasPeers = !Holds("alone"),
            IsRunningElsewhere = Holds("running"),
            WasSeenElsewhere = Holds("seen"),
            IsSightingRevoked = Holds("revoked"),
            IsAtRecordedPlace = Holds("same-place") ? true : Holds("other-place") ? false : null,
        };

        Assert.Equal(expected, IdentityRule.Decide(facts));

        bool Holds(string fact) => words.Contains(fact, StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("http://a:2380", "https://A:2380", true)]
    [InlineData("http://a:2380", "http://a:2381", false)]
    [InlineData("http://a:2380", "http://b:2380", false)]
    [InlineData("http://localhost:2380", "http://b:2380", true)]
    public void IsListedAt_Urls_AreComparedByAddress(string listed, string advertised, bool expected) =>
        Assert.Equal(expected, IdentityRule.IsListedAt([listed], [advertised]));
}
