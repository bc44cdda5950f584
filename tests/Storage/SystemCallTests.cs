using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Storage;

/// <summary>A member on a system where one system call fails or is missing (docs/reference/file-systems.md). strace makes it so.</summary>
public sealed class SystemCallTests : IDisposable
{
    private const string Segment = "member/wal/0000000000000000-0000000000000000.wal";

    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("fallocate", "EOPNOTSUPP", null)]
    [InlineData("fallocate", "ENOSYS", null)]
    [InlineData("statx", "EPERM", null)]
    [InlineData("fsync,fdatasync", "EINTR:when=1+2", null)]
    [InlineData("fcntl", "EINVAL", Segment)]
    public void Member_CallIsMissingOrInterrupted_KeepsItsData(string calls, string error, string? file)
    {
        using EtcdProcess member = NewMember(calls, error, file);
        member.Start();
        member.Ctl.Run("put", "k", "v");
        member.Ctl.Run("defrag", "--command-timeout=50s");
        member.Kill();
        member.Start();
        Assert.Equal("k\nv\n", member.Ctl.Run("get", "k"));
        Assert.Contains("INJECTED", File.ReadAllText(_folder.Combine("trace")), StringComparison.Ordinal);
    }

    [Fact]
    public void SnapshotSave_FsyncFails_DoesNotSaySaved()
    {
        using var member = EtcdProcess.StartNew(_folder);
        string saved = _folder.Combine("saved.db");
        string etcdctl = Wrap(OurProgram.Native("etcdctl"), "fsync", "EIO", saved + ".part");
        ToolResult result = RealTool.Run(etcdctl, ["--endpoints", member.Endpoint, "snapshot", "save", saved]);
        Assert.NotEqual(0, result.ExitCode);
        Assert.False(File.Exists(saved));
    }

    private EtcdProcess NewMember(string calls, string error, string? file) =>
        new(Wrap(EtcdProgram.Ours, calls, error, file is null ? null : _folder.Combine($"data/{file}")), _folder.Combine("data"));

    /// <summary>Writes a script that becomes the program, with strace as a process beside it.</summary>
    /// <param name="path">The only file whose calls fail; null for all.</param>
    private string Wrap(string program, string calls, string error, string? path)
    {
        string script = _folder.Combine("program"), only = path is null ? "" : $"-P {path}";
        Executable.Write(script, $"""
            #!/bin/sh
            exec {RealTool.Require("strace", "strace")} -D -f -qq -A -o {_folder.Combine("trace")} {only} \
              -e trace={calls} -e inject={calls}:error={error} {program} "$@"
            """);
        return script;
    }
}
