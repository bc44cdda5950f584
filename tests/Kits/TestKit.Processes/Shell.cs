using System.Diagnostics;

namespace Etcd.TestKit.Processes;

/// <summary>The operator's shell: it runs command lines as the manual prints them, in one folder, with our programs.</summary>
/// <remarks>Each command and its output go to <c>commands.log</c>.</remarks>
public sealed class Shell(string folder, IReadOnlyDictionary<string, string> variables)
{
    private static readonly TimeSpan s_commandLimit = TimeSpan.FromMinutes(4);
    private static readonly string[] s_programs = ["etcd", "etcdctl", "etcdutl"];

    private readonly Lock _recording = new();

    public IReadOnlyList<string> ServerFilter { get; init; } = SystemCallFilter.OfUnit;

    public string PathOf(string name) => Path.Combine(folder, name);

    /// <summary>The output of a command that must succeed.</summary>
    public async Task<string> RunAsync(string command)
    {
        ToolResult result = await TryAsync(command);
        Assert.True(result.ExitCode == 0, $"$ {command}\n{result.Output}{result.Error}[{result.ExitCode}]");
        return result.Output;
    }

    public async Task<ToolResult> TryAsync(string command)
    {
        using Process process = Process.Start(StartInfo(command, filter: []))!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(), error = process.StandardError.ReadToEndAsync();
        using var limit = new CancellationTokenSource(s_commandLimit);
        await using (limit.Token.Register(() => process.Kill(entireProcessTree: true)))
            await process.WaitForExitAsync(CancellationToken.None);
        var result = new ToolResult(process.ExitCode, await output, await error);
        Record($"{DateTime.UtcNow:HH:mm:ss.fff} $ {command}\n{Shortened(result.Output)}{Shortened(result.Error)}[{result.ExitCode}]\n");
        return result;
    }

    /// <summary>Repeats a command until it succeeds, or until its result is the wanted one.</summary>
    public Task RepeatAsync(string command, Func<ToolResult, bool>? until = null) => Wait.UntilAsync(async () =>
    {
        ToolResult result = await TryAsync(command);
        return (until?.Invoke(result) ?? result.ExitCode == 0) ? null : $"$ {command}\n{result.Output}{result.Error}[{result.ExitCode}]";
    });

    /// <summary>Starts a server, whose output is appended to <c>NAME.log</c>.</summary>
    public Daemon StartDaemon(string name, string command) =>
        new(Process.Start(ServerInfo($"{command} >>{name}.log 2>&1"))!, PathOf($"{name}.log"));

    /// <summary>How to start a server in this shell. Ours runs under <see cref="ServerFilter"/>.</summary>
    public ProcessStartInfo ServerInfo(string command) =>
        StartInfo($"exec {command}", command.StartsWith("etcd ", StringComparison.Ordinal) ? ServerFilter : []);

    private static string Shortened(string text) => text.Length > 4000 ? text[..4000] + "…\n" : text;

    private void Record(string text)
    {
        lock (_recording)
            File.AppendAllText(PathOf("commands.log"), text);
    }

    private ProcessStartInfo StartInfo(string command, IReadOnlyList<string> filter)
    {
        string[] words = [.. filter, "/bin/sh", "-c", command];
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            UseShellExecute = false,
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The machine's proxies, credentials and ETCD_ variables must not count.
        foreach (string name in start.Environment.Keys.Where(static name => !name.StartsWith("DOTNET_", StringComparison.Ordinal)).ToList())
            start.Environment.Remove(name);
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        start.Environment["HOME"] = start.Environment["TMPDIR"] = folder;
        start.Environment["PATH"] = variables.GetValueOrDefault("PATH")
            ?? string.Join(':', s_programs.Select(static name => Path.GetDirectoryName(OurProgram.Native(name)))) + ":/usr/bin:/bin";
        return start;
    }
}
