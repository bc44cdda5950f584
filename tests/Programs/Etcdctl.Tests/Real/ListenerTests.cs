using Etcd.TestKit;
using static Etcdctl.Tests.Real.OurMembers;

namespace Etcdctl.Tests.Real;

/// <summary>Our own commands, at endpoints that serve no metrics over HTTP.</summary>
[SystemTest]
public sealed class ListenerTests : IDisposable
{
    private readonly OurMembers _members = new();

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task SeparateHttpPortAndUnixSocket_AreCheckedLikeAnyOther_OrNotCalledHealthy()
    {
        string url = $"http://127.0.0.1:{Ports.Next()}", http = $"http://127.0.0.1:{Ports.Next()}";
        string socket = $"unix://{_members.Folder.Combine("socket")}", limits = _members.Folder.Combine("limits");
        File.WriteAllText(limits, "");
        _members.Start(["a"], _ =>
        [
            $"--listen-client-urls={url},{socket}", $"--advertise-client-urls={url}", $"--listen-client-http-urls={http}",
            $"--limits-file={limits}", "--enable-grpc-gateway=false",
        ]);
        await UntilAsync(url, "OK", "put", "k", "v");
        File.Delete(limits);

        Assert.DoesNotMatch("Go's etcd", (await UntilAsync(url, "not checked", "doctor")).Output);
        await UntilAsync(url, "could not start again", "doctor");
        await UntilAsync(socket, "could not start again", "doctor");
        RunningTool console = Tool.Start("--endpoints", url, "--command-timeout=30s", "console", "--open=false");
        await console.OutputAsync($"The console of {http}");
        await console.InterruptAsync();

        await UntilAsync(url, "created", "user", "add", "root:pw");
        await UntilAsync(url, "created", "user", "add", "app:pw");
        await UntilAsync(url, "Enabled", "auth", "enable");
        await UntilAsync(url, "could not start again", "doctor", "--user=root:pw");
        Assert.Equal(1, (await UntilAsync(url, "member a was not checked", "doctor", "--user=app:pw")).Code);
    }
}
