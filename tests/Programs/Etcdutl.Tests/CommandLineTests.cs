using Etcd.TestKit;

namespace Etcdutl.Tests;

public sealed class CommandLineTests
{
    // 3.7's, which 3.5 does not have.
    private static readonly string[] s_newFlags = ["--encryption-key string", "--timeout duration"];

    /// <summary>The beginnings of the descriptions of flags that only one command has.</summary>
    private static readonly string[] s_ownFlags = ["Restore a member's database without the log", "Accept a file whose checksum"];

    [Theory, SystemTest]
    [InlineData("snapshot")]
    [InlineData("snapshot --help")]
    [InlineData("help snapshot")]
    [InlineData("snapshot restore --help")]
    [InlineData("snapshot status -h")]
    [InlineData("defrag --help")]
    [InlineData("backup --help")]
    [InlineData("version --help")]
    public async Task Help_OfACommand_IsGosAndTheNewFlag(string line)
    {
        ToolResult ours = await Tool.RunAsync(line.Split(' '));

        ToolResult real = Tool.RunReal(line.Split(' '));
        Assert.All(s_newFlags, flag => Assert.Contains(flag, ours.Output, StringComparison.Ordinal));
        Assert.Equal(real with { Output = WithoutNewFlags(real.Output) }, ours with { Output = WithoutNewFlags(ours.Output) });
    }

    [Theory]
    [InlineData("restore", "`etcdutl snapshot restore`")]
    [InlineData("snapshot restore", "`etcdutl restore`")]
    public async Task Help_OfEitherRestore_SaysWhenToUseTheOther(string command, string other) =>
        Assert.Contains(other, (await Tool.RunAsync([.. command.Split(' '), "--help"])).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("")]
    [InlineData("--help")]
    public async Task Help_OfTheProgram_ListsEveryCommand(string line)
    {
        const string Expected = """
            Usage:
              etcdutl [command]

            Available Commands:
              archive        Reads the continuous backup that members write to --archive-url
              audit          Reads the audit logs that members write to --audit-log-path
              backup         [legacy] offline backup of etcd directory
              bbolt          Inspects bbolt databases, page by page if they are damaged
              check          commands for checking properties
              completion     Generate completion script
              decrypt        Decrypts a stopped member's data in place, or a snapshot into a copy
              defrag         Defragments the storage of the etcd
              du             Shows which prefixes and keys fill a snapshot
              dump           Prints what the files of a stopped member hold
              hash           hash computes the hash of db file.
              hashkv         Prints the KV history hash of a given file
              help           Help about any command
              iterate-bucket iterate-bucket lists key-value pairs in reverse order.
              list-bucket    bucket lists all buckets.
              migrate        Migrates schema of etcd data dir files to make them compatible with different etcd version
              recover        After a quorum is lost for good, makes a new cluster of the freshest surviving member
              restore        Replaces a stopped member's data with a backup; run it on every member
              snapshot       Manages etcd node snapshots
              version        Prints the version of etcdutl

            Flags:
                  --encryption-key string   keys of encrypted data, as the server's flag takes them (default: $ETCD_ENCRYPTION_KEY)
              -h, --help                    help for etcdutl
                  --timeout duration        time to wait to obtain a file lock on db file, 0 to block indefinitely (default 10s)
              -w, --write-out string        set the output format (fields, json, protobuf, simple, table) (default "simple")

            Use "etcdutl [command] --help" for more information about a command.

            """;
        Assert.Equal(new ToolResult(0, Expected, ""), await Tool.RunAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
    }

    [Theory, SystemTest]
    [InlineData("defrag", "required flag(s) \"data-dir\" not set")]
    [InlineData("backup", "required flag(s) \"backup-dir\", \"data-dir\" not set")]
    [InlineData("snapshot status --foo", "unknown flag: --foo")]
    [InlineData("nonsense", "unknown command \"nonsense\" for \"etcdutl\"")]
    public async Task Run_BadLine_ComplainsAsGoDoes(string line, string complaint)
    {
        ToolResult ours = await Tool.RunAsync(line.Split(' ')), real = Tool.RunReal(line.Split(' '));

        Assert.Equal((1, ""), (ours.ExitCode, ours.Output));
        Assert.StartsWith($"Error: {complaint}\n", ours.Error, StringComparison.Ordinal);
        // Go says it a second time at the end.
        Assert.Equal((1, WithoutNewFlags(ours.Error + $"Error: {complaint}\n")), (real.ExitCode, WithoutNewFlags(real.Error)));
    }

    [Fact]
    public async Task Version_IsTheProducts() => Assert.Equal("etcdutl version: 3.7.1\nAPI version: 3.7\n", (await Tool.RunAsync("version")).Output);

    [Theory]
    [InlineData("bash", "complete -o default -F __etcdutl_complete etcdutl")]
    [InlineData("zsh", "#compdef etcdutl")]
    [InlineData("fish", "complete -c etcdutl")]
    [InlineData("powershell", "-CommandName etcdutl")]
    public async Task Completion_EachShell_HasAScript(string shell, string line) =>
        Assert.Contains(line, (await Tool.RunAsync("completion", shell)).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("snapshot|", "restore\nstatus\n")]
    [InlineData("migrate|--t", "--target-version\n--timeout\n")]
    public async Task Complete_OffersWhatMayComeNext(string words, string candidates) =>
        Assert.Equal(candidates, (await Tool.RunAsync(["__complete", "--", .. words.Split('|')])).Output);

    /// <summary>And without the padding of flags, which depends on the longest.</summary>
    private static string WithoutNewFlags(string help) => string.Join('\n', help.Split('\n')
        .SkipWhile(line => line != "Usage:" && help.StartsWith("Use this command only", StringComparison.Ordinal))
        .Where(static line => !s_newFlags.Concat(s_ownFlags).Any(flag => line.Contains(flag, StringComparison.Ordinal)))
        .Select(static line => line.TrimStart() is ['-', ..]
            ? string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            : line));
}
