namespace Etcd.Console.Tests;

/// <summary>The pages in a real browser; each test is a part in web/console/test.</summary>
public sealed class PageTests(BrowserRun browser)
{
    [Theory]
    [InlineData("overview: a healthy cluster")]
    [InlineData("overview: on a phone, in the dark")]
    [InlineData("keys: the tree, by keyboard")]
    [InlineData("keys: markup is shown, not run")]
    [InlineData("keys: more than a page")]
    [InlineData("keys: versions and their difference")]
    [InlineData("keys: changes as they happen")]
    [InlineData("keys: a change needs the switch")]
    [InlineData("keys: what fills a folder")]
    [InlineData("keys: the v2 store")]
    [InlineData("raft: members and their log")]
    [InlineData("leases: who holds a lock, who waits")]
    [InlineData("log-in: a user with few rights")]
    [InlineData("security: what may a user do")]
    [InlineData("security: the check, for root only")]
    [InlineData("traffic: the busiest of all members")]
    [InlineData("backup: a healthy archive, and none")]
    [InlineData("backup: a gap and a problem, on a phone")]
    [InlineData("overview: one member killed")]
    [InlineData("overview: no quorum")]
    [InlineData("learn: a scene, by keyboard")]
    [InlineData("learn: free play on a phone, and its address")]
    [InlineData("keys: bytes that are not text, and a megabyte")]
    [InlineData("keys: any two of many versions")]
    [InlineData("keys: a Kubernetes object")]
    [InlineData("watches: who sees whose")]
    [InlineData("log-in: the token ends while the page is open")]
    [InlineData("overview: a member that is silent, then lies")]
    [InlineData("keys: a new key overwrites none")]
    [InlineData("keys: JSON as it is stored, and a warning for broken JSON")]
    [InlineData("keys: a value low in a long list is in view")]
    [InlineData("keys: search by substring")]
    [InlineData("prefix: export, delete and import")]
    [InlineData("import: a bad file writes nothing")]
    [InlineData("import: it asks before it overwrites, and says how far it came")]
    [InlineData("backup: a snapshot, whole or not at all")]
    [InlineData("security: editing users and roles")]
    [InlineData("security: the switch counts from the moment a page appears")]
    [InlineData("security: a failed list of users is not a lack of rights")]
    [InlineData("security: a warning before a user locks itself out, on a phone")]
    [InlineData("import: its report outlasts the login")]
    [InlineData("log-in: no quorum")]
    public async Task Browser_EachPart_GoesWell(string part)
    {
        string? problem = await browser.ProblemOfAsync(part);
        Assert.True(problem is null, problem);
    }
}
