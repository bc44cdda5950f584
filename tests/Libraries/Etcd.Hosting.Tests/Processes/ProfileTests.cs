using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Hosting.Tests.Processes;

/// <summary><c>--enable-pprof</c>: what an operator looks at when a server hangs or grows.</summary>
[SystemTest]
public sealed class ProfileTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Goroutine_ShowsEachLoop_AndHeapWhatMemoryIsFor()
    {
        using var server = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("data"), "default", "--unsafe-no-fsync", "--enable-pprof");
        server.Start();
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.Endpoint}/debug/pprof/") };
        string threads = await http.GetStringAsync("goroutine?debug=2", TestContext.Current.CancellationToken);
        foreach (string loop in (string[])["etcd-raft", "etcd-wal", "etcd-apply", "etcd-watchers", "etcd-compaction"])
            Assert.Contains($"  {loop} (", threads, StringComparison.Ordinal);
        Assert.Contains("KiB  managed heap, in use", await http.GetStringAsync("heap?gc=1", TestContext.Current.CancellationToken), StringComparison.Ordinal);
    }
}
