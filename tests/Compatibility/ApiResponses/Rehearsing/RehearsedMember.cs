using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ApiResponses.Rehearsing;

/// <summary>A member of Go's etcd, and <c>etcd rehearse</c> beside it.</summary>
internal sealed class RehearsedMember : IDisposable
{
    public RehearsedMember(string program = "3.5", params string[] flags)
    {
        Server = EtcdProcess.StartNew(Folder, GoProgram.Find(program).Path, ["--bcrypt-cost=4", .. flags]);
        Scratch = Directory.CreateDirectory(Folder.Combine("scratch")).FullName;
    }

    public TempDirectory Folder { get; } = new();

    public EtcdProcess Server { get; }

    public string Scratch { get; }

    /// <summary>Runs commands of Go's etcdctl.</summary>
    public void Run(params string[] commands) => Array.ForEach(commands, command => Server.Ctl.Run(command.Split(' ')));

    /// <returns>The flag that names the file.</returns>
    public string SaveSnapshot()
    {
        Run($"snapshot save {Folder.Combine("earlier.db")}");
        return $"--snapshot={Folder.Combine("earlier.db")}";
    }

    /// <summary>The words after <c>env</c>, which keeps the unit's filter of system calls away from this command.</summary>
    public string[] Command(params string[] flags) =>
        [EtcdProgram.Ours, "rehearse", $"--scratch-dir={Scratch}", .. flags, "--", .. Server.Flags];

    /// <summary>Rehearses, and checks the exit code, the text, and that no copy is left.</summary>
    public string Rehearse(int exitCode, string text, params string[] flags)
    {
        ToolResult result = RealTool.Run("/usr/bin/env", Command(flags));
        string said = result.Output + result.Error;
        Assert.True(result.ExitCode == exitCode && said.Contains(text, StringComparison.Ordinal), $"exit code {result.ExitCode}\n{said}");
        Assert.Empty(Directory.GetFileSystemEntries(Scratch));
        return result.Output;
    }

    public void Dispose()
    {
        Server.Dispose();
        Folder.Dispose();
    }
}
