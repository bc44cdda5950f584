using Etcd.TestKit;

namespace Packaging;

/// <summary>Servers of one test, as processes with a folder of their own.</summary>
internal sealed class Servers : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<ServerProcess> _processes = [];

    public HttpClient Http { get; } = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public string File(string name) => _folder.Combine(name);

    public ServerProcess Start(string program, params string[] arguments)
    {
        _processes.Add(new ServerProcess(program, arguments));
        return _processes[^1];
    }

    /// <summary>Waits until a page says something.</summary>
    public Task WaitForAsync(string url, string text) =>
        WaitAsync(async () => (await Http.GetStringAsync(url, Cancelled)).Contains(text, StringComparison.Ordinal), $"{url} says {text}");

    /// <summary>Waits for a condition that asks a server which may still be starting.</summary>
    public static Task WaitAsync(Func<Task<bool>> condition, string what) => Wait.UntilAsync(async () =>
    {
        try
        {
            return await condition() ? null : what;
        }
        catch (HttpRequestException failure)
        {
            return $"{what}: {failure.Message}";
        }
    });

    public void Dispose()
    {
        foreach (ServerProcess process in _processes)
        {
            process.Dispose();
            foreach (string line in process.Log.Split('\n').Where(static line => line.Contains("\"fatal\"", StringComparison.Ordinal)))
                TestContext.Current.TestOutputHelper?.WriteLine(line);
        }
        Http.Dispose();
        _folder.Dispose();
    }
}
