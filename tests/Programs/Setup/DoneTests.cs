using static Setup.Machines;

namespace Setup;

/// <summary>A command that reports a change of access has waited for the archive, or is incomplete.</summary>
public sealed class DoneTests
{
    [Fact]
    public async Task Changes_AreInTheArchiveWhenTheirCommandEnds_OrItIsIncomplete()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "--archive-url $URL $KEY");
        await site.UntilAsync(As("a", "archive status"), "healthy");

        Assert.DoesNotMatch("warning", await site.RunAsync($"{As("a", "pki rotate")} && cp -r archive taken"));
        await site.RunAsync("etcd init --name b --address $NET.2 --dir b --from file://$PWD/taken $KEY --force");
        Assert.Equal(site.Read("a/client/ca.pem"), site.Read("b/client/ca.pem"));
        Assert.DoesNotMatch("warning", await site.RunAsync(As("a", "client add app --prefix /app/")));
        await site.RunAsync($"{As("a", "role add r")} && {As("a", "role grant-permission r readwrite k")}");

        await site.RunAsync("mv archive away && touch archive");
        await Task.WhenAll(
            site.IncompleteAsync(As("a", "client remove app"), "a restore would bring the client back"),
            site.IncompleteAsync(As("a", "role grant-permission r read k"), "a restore would give the access back"));
    }
}
