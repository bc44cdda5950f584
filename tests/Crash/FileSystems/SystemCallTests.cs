using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace FileSystems;

/// <summary>A member on a system where one system call fails or is missing (docs/reference/file-systems.md). strace makes it so.</summary>
public sealed class SystemCallTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("fallocate", "EOPNOTSUPP")]
    [InlineData("fallocate", "ENOSYS")]
    [InlineData("statx", "EPERM")]
    [InlineData("fsync,fdatasync", "EINTR:when=1+2")]
    public void Member_CallIsMissingOrInterrupted_KeepsItsData(string calls, string error)
    {
        using EtcdProcess member = NewMember(calls, error);
        member.Start();
        member.Ctl.Run("put", "k", "v");
        member.Ctl.Run("defrag", "--command-timeout=50s");
        member.Kill();
        member.Start();
        Assert.Equal("k\nv\n", member.Ctl.Run("get", "k"));
        Assert.Contains("INJECTED", File.ReadAllText(_folder.Combine("trace")), StringComparison.Ordinal);
    }

    [Fact]
    public void Member_WithoutLocksOfOpenFiles_LocksItsLogWithFlock_AndKeepsItsData()
    {
        const uint SetOpenFileLock = 37;
        using var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("data")) { Wrapper = SystemCallFilter.WithoutFcntl(SetOpenFileLock) };
        member.Start();
        member.Ctl.Run("put", "k", "v");
        member.Ctl.Run("defrag", "--command-timeout=50s");
        member.Kill();
        member.Start();
        Assert.Equal("k\nv\n", member.Ctl.Run("get", "k"));
        string segment = _folder.Combine("data/member/wal/0000000000000000-0000000000000000.wal");
        Assert.Equal(1, RealTool.Run(RealTool.Require("flock", "util-linux"), ["--nonblock", segment, "true"]).ExitCode);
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

    private EtcdProcess NewMember(string calls, string error) =>
        new(Wrap(EtcdProgram.Ours, calls, error, path: null), _folder.Combine("data"));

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
