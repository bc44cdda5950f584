using System.Diagnostics;
using System.Globalization;
using Etcd.TestKit;

namespace Documents;

/// <summary>Runs the steps of transcripts on three machines.</summary>
internal sealed class Stage : IDisposable
{
    /// <summary>Seconds; <c>timeout</c> ends the command then.</summary>
    private const int CommandLimit = 60;

    private readonly TempDirectory _folder = new();
    private readonly Machines _machines = new();
    private readonly Paths _paths;
    private readonly Dictionary<string, string> _exported = new(StringComparer.Ordinal);
    private readonly List<BackgroundServer> _servers = [];
    private int _serverCount;

    public Stage() => _paths = new Paths(_folder.Path);

    /// <param name="transcript">Name of the transcript's own folder.</param>
    /// <returns>One result, or two for a command that Debian's etcdctl has to answer alike.</returns>
    public IEnumerable<StepResult> Run(Step step, string transcript)
    {
        switch (step.Kind)
        {
            case StepKind.Server:
                Start(["/bin/bash", "-c", "exec " + _paths.Move(step.Text, step.Machine)], step, transcript, new Dictionary<string, string>(StringComparer.Ordinal));
                break;
            case StepKind.Service:
                StartService(step, transcript);
                break;
            case StepKind.Wait:
                foreach (BackgroundServer server in _servers)
                {
                    if (server.WaitUntilReady() is { } problem)
                        yield return new StepResult("(every server says READY=1)", $"{problem}\n{server.Log}");
                }
                break;
            case StepKind.Stop:
                foreach (BackgroundServer server in _servers)
                {
                    if (server.Stop() is { } problem)
                        yield return new StepResult("(every server says STOPPING=1 and ends)", $"{problem}\n{server.Log}");
                }
                EndServers();
                break;
            default:
                yield return RunCommand(step, step.Text, transcript, Paths.OurPrograms);
                if (step.Text.StartsWith("etcdctl ", StringComparison.Ordinal))
                    yield return RunCommand(step, $"{step.Text} (Debian's etcdctl)", transcript, Paths.MachinePrograms);
                yield break;
        }
        if (step.Kind is StepKind.Server or StepKind.Service)
            yield return new StepResult(step.Text, Problem: null);
    }

    /// <summary>Whatever a transcript left running.</summary>
    public void EndServers()
    {
        _servers.ForEach(static server => server.Dispose());
        _servers.Clear();
    }

    public void Dispose()
    {
        EndServers();
        _machines.Dispose();
        _folder.Dispose();
    }

    private StepResult RunCommand(Step step, string shown, string transcript, string path)
    {
        string command = _paths.Move(step.Text, step.Machine);
        // `export NAME=…` holds for the rest of the transcripts, as in one terminal.
        string? variable = step.Text.StartsWith("export ", StringComparison.Ordinal) ? step.Text.Split(' ', '=')[1] : null;
        if (variable is not null)
            command += $"; printf %s \"${variable}\"";
        var environment = new Dictionary<string, string>(_exported, StringComparer.Ordinal)
        {
            ["PATH"] = path,
            ["LC_ALL"] = "C",
            ["CURL_HOME"] = Paths.Documents, // Its .curlrc keeps the progress meter out of the lines.
        };
        if (path == Paths.MachinePrograms)
            environment["ETCDCTL_API"] = "2"; // Ours sees by the flags which form is meant.
        ToolResult result = RealTool.Run(
            "/usr/bin/env",
            [.. _machines.Prefix(step.Machine), "timeout", CommandLimit.ToString(CultureInfo.InvariantCulture), "/bin/bash", "-c", $"{{ {command}\n}} 2>&1"],
            directory: _paths.Work(step.Machine, transcript),
            environment: environment);
        if (variable is not null)
            _exported[variable] = result.Output;
        return new StepResult(shown, Compare(step, result));
    }

    private static string? Compare(Step step, ToolResult result)
    {
        bool isRightCode = step.ExitCode is { } code ? result.ExitCode == code : result.ExitCode != 0;
        if (!isRightCode)
            return $"exit code {result.ExitCode}, not {step.ExitCode?.ToString(CultureInfo.InvariantCulture) ?? "a failure"}\n{result.Output}";
        return ExpectedOutput.FirstMissing(step.Expected, result.Output) is { } missing ? $"no line \"{missing}\" in\n{result.Output}" : null;
    }

    private void StartService(Step step, string transcript)
    {
        string unit = Path.Combine(_paths.Work(step.Machine, transcript), _paths.Move(step.Text, step.Machine));
        UnitFile service = UnitFile.Read(unit, text => _paths.Move(text, step.Machine));
        Start(["/bin/bash", "-c", "exec " + service.Command], step, transcript, service.Variables, service.Directory);
    }

    private void Start(IEnumerable<string> command, Step step, string transcript, IReadOnlyDictionary<string, string> variables, string directory = "")
    {
        var start = new ProcessStartInfo("/usr/bin/env", [.. _machines.Prefix(step.Machine), .. SystemCallFilter.OfUnit, .. command])
        {
            WorkingDirectory = directory.Length > 0 ? directory : _paths.Work(step.Machine, transcript),
        };
        foreach (string inherited in start.Environment.Keys.Where(static key => key.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(inherited);
        start.Environment["PATH"] = Paths.OurPrograms;
        foreach ((string name, string value) in _exported.Concat(variables))
            start.Environment[name] = value;
        _servers.Add(new BackgroundServer(start, _folder.Combine(string.Create(CultureInfo.InvariantCulture, $"notify{_serverCount++}"))));
    }
}

/// <summary>What came of a step.</summary>
/// <param name="Command">As the document has it.</param>
/// <param name="Problem">Null: as recorded.</param>
internal sealed record StepResult(string Command, string? Problem);
