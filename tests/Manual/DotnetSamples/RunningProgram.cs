using System.Diagnostics;

namespace DotnetSamples;

/// <summary>A process whose output a test waits for. Its standard input stays open.</summary>
internal sealed class RunningProgram : IDisposable
{
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(10));
    private readonly Process _process;
    private readonly Task<string> _errors;

    public RunningProgram(string program, params string[] arguments)
    {
        _process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _errors = _process.StandardError.ReadToEndAsync(_limit.Token);
    }

    public async Task WaitForLineAsync(string expected)
    {
        while (await _process.StandardOutput.ReadLineAsync(_limit.Token) is { } line)
        {
            if (line == expected)
                return;
        }
        Assert.Fail($"the program ended without printing \"{expected}\"\n{await _errors}");
    }

    /// <summary>Waits for a successful end.</summary>
    /// <returns>The rest of the output.</returns>
    public async Task<string> FinishAsync()
    {
        string output = await _process.StandardOutput.ReadToEndAsync(_limit.Token);
        await _process.WaitForExitAsync(_limit.Token);
        if (_process.ExitCode != 0)
            Assert.Fail($"exit code {_process.ExitCode}\n{output}\n{await _errors}");
        return output;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        _limit.Dispose();
    }
}
