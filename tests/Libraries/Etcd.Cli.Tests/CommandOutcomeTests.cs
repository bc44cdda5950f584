using System.Text;

namespace Etcd.Cli.Tests;

public sealed class CommandOutcomeTests
{
    [Theory]
    [InlineData("", 0, """{"changed":true,"outcome":"done"}""", "")]
    [InlineData("i", 3, """{"changed":true,"outcome":"incomplete","reasons":["later"]}""", "Incomplete: later\n")]
    [InlineData("id", 3, """{"changed":true,"outcome":"incomplete","reasons":["later"]}""", "Incomplete: later\n")]
    [InlineData("fid", 1, """{"changed":true,"outcome":"failed","reasons":["later"]}""", "Error: later\n")]
    [InlineData("t", 6, """{"changed":true,"outcome":"failed","reasons":["disk"]}""", "Error: disk\n")]
    public async Task WorstOutcome_AlsoAfterTheReport_GivesTextJsonAndExitCode(string steps, int code, string json, string error)
    {
        Assert.Equal((code, json + "\n", error), await RunAsync("json", Run));
        Assert.Equal((code, "", error), await RunAsync("simple", Run));

        void Run(CommandRun run)
        {
            run.Report(static result => result.Member("changed", true));
            foreach (char step in steps)
            {
                run.End(step switch
                {
                    'd' => CommandOutcome.Done,
                    'i' => CommandOutcome.Incomplete("later"),
                    'f' => CommandOutcome.Failed(),
                    _ => throw new ExitException(ExitCode.IO, "disk"),
                });
            }
        }
    }

    [Theory]
    [InlineData("{}", """{"outcome":"done"}""")]
    [InlineData("{\"a\":{}\n}\n", """{"a":{},"outcome":"done"}""")]
    public async Task ResultThatTheCommandFormats_GetsTheOutcome(string given, string printed) =>
        Assert.Equal((0, printed + "\n", ""), await RunAsync("json", run => run.Report(static () => "text", () => given)));

    [Fact]
    public void OutcomeThatIsNotDone_CannotExitWithZero()
    {
        Assert.Throws<ArgumentOutOfRangeException>(static () => CommandOutcome.Incomplete(code: 0));
        Assert.Throws<ArgumentOutOfRangeException>(static () => CommandOutcome.Failed(code: 0));
    }

    private static async Task<(int Code, string Output, string Error)> RunAsync(string format, Action<CommandRun> body)
    {
        using MemoryStream output = new(), error = new();
        using var interruption = new Interruption();
        var terminal = new Terminal(Stream.Null, new ByteWriter(output), new ByteWriter(error), new Dictionary<string, string>());
        Command<CommandRun> root = new Command<CommandRun>
        {
            Use = "tool",
            Short = "",
            IsOwn = true,
            Run = run =>
            {
                body(run);
                return Task.CompletedTask;
            },
        }.With(Flag.Text("write-out", "simple", ""));
        int code = await CommandLine.RunAsync(
            root, [$"--write-out={format}"], terminal, interruption, (_, flags) => new CommandRun(flags, terminal, interruption.Token));
        return (code, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }
}
