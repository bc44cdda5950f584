using System.Diagnostics;
using Etcd.TestKit;

namespace Packaging;

/// <summary>Servers of one test, as processes with a folder of their own.</summary>
internal sealed class Servers : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<Process> _processes = [];

    public HttpClient Http { get; } = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public string File(string name) => _folder.Combine(name);

    public Process Start(string program, params string[] arguments)
    {
        ProcessStartInfo start = OurProgram.StartInfo(program, arguments);
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        Process process = Process.Start(start)!;
        process.ErrorDataReceived += (_, line) => Log(line.Data);
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        _processes.Add(process);
        return process;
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
        foreach (Process process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        Http.Dispose();
        _folder.Dispose();
    }

    private static void Log(string? line)
    {
        if (line?.Contains("\"fatal\"", StringComparison.Ordinal) == true)
            TestContext.Current.TestOutputHelper?.WriteLine(line);
    }
}
