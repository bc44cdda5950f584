using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>Bytes that are not UTF-8 in arguments, variables and the working directory. <c>$B</c> is a word in Latin-1.</summary>
public sealed class PathBytesTests : IDisposable
{
    private const string Prelude = @"B=$(printf 'caf\351'); mkdir -p ""work/$B""; cd work; ";
    private const string Server =
        "timeout 60 etcd --listen-client-urls unix://c:1 --advertise-client-urls unix://c:1 --listen-peer-urls unix://p:1";

    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData($"{Server} --data-dir $B", "--data-dir")]
    [InlineData($"{Server} --data-dir=d --wal-dir=$B", "--wal-dir")]
    [InlineData($"ETCD_DATA_DIR=$B {Server}", "ETCD_DATA_DIR")]
    [InlineData($"cd $B; {Server}", "working directory")]
    [InlineData("etcdctl --endpoints unix://none snapshot save $B.db", @"""caf\xe9.db""")]
    [InlineData("cd $B; etcdctl --endpoints unix://none snapshot save s.db", "working directory")]
    [InlineData("ETCDCTL_CACERT=$B etcdctl --endpoints unix://none get k", "ETCDCTL_CACERT")]
    [InlineData("ETCDCTL_API=2 etcdctl backup --data-dir d --backup-dir $B", "--backup-dir")]
    [InlineData("etcdctl pki up --members a=127.0.0.1 --out $B", "--out")]
    [InlineData("etcdutl snapshot restore s.db --data-dir $B", "--data-dir")]
    [InlineData("cd $B; etcdutl snapshot status s.db", "working directory")]
    public async Task Path_NotInUtf8_IsRejectedByName_AndNothingIsWritten(string command, string name)
    {
        ToolResult result = await NewShell().TryAsync(Prelude + command);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(name, result.Error, StringComparison.Ordinal);
        Assert.Contains("is not UTF-8", result.Error, StringComparison.Ordinal);
        Assert.Equal("1", (await NewShell().RunAsync("find work -mindepth 1 | wc -l")).Trim());
    }

    [Theory]
    [InlineData("etcdctl put $B $B >&2; etcdctl get $B --print-value-only")]
    [InlineData("cd $B; export OTHER=$B ETCD_DATA_DIR=$B; etcdctl put k $B >&2; etcdctl get k --print-value-only")]
    [InlineData("OTHER=$B etcdctl snapshot save s.db >&2 && OTHER=$B etcdutl snapshot status s.db >&2 && echo $B")]
    [InlineData("etcdctl lock name -- echo $B")]
    [InlineData("WORD=$B etcdctl lock name -- printenv WORD")]
    [InlineData("cd $B; ln -s /bin/echo say; etcdctl lock name -- ./say $B")]
    [InlineData("etcdctl lock name -- sh -c 'exit 7' $B; [ $? = 7 ] && echo $B")]
    [InlineData("ln -s $B link; etcdctl pki up --members a=127.0.0.1 --out link/pki >&2 && ls -d caf*")]
    public async Task Bytes_ThatNameNoFileOfOurs_AreKept(string command)
    {
        using EtcdProcess member = EtcdProcess.StartNew(_folder);

        string output = await NewShell().RunAsync($"{Prelude}export ETCDCTL_ENDPOINTS={member.Endpoint}; ({command}) | od -An -tx1");

        Assert.Equal("63 61 66 e9 0a", output.Trim());
    }

    public void Dispose()
    {
        // .NET cannot name these files.
        RealTool.Run("/bin/rm", ["-rf", _folder.Combine("work")]).Succeeded();
        _folder.Dispose();
    }

    private Shell NewShell() => new(_folder.Path, new Dictionary<string, string>());
}
