using System.Text;
using Etcd.TestKit;

namespace Documents;

/// <summary>The commands of the documents in transcripts/ run as they are written there.</summary>
public sealed class DocumentTests
{
    /// <summary>One run for all: later documents use the certificates that the first makes. Prints a table: document, command, result.</summary>
    [Fact]
    public void Documents_EveryCommand_AnswersAsRecorded()
    {
        _ = RealTool.Require("curl", "curl");
        _ = RealTool.Require("openssl", "openssl");
        _ = RealTool.Require("etcdctl", "etcd-client");
        using var stage = new Stage();
        var problems = new StringBuilder();
        foreach (string path in Paths.Transcripts)
        {
            var transcript = Transcript.Read(path);
            string folder = Path.GetFileNameWithoutExtension(path);
            foreach (StepResult result in transcript.Steps.SelectMany(step => stage.Run(step, folder)))
            {
                Console.WriteLine($"| {transcript.Title} | `{result.Command.Replace("|", "\\|", StringComparison.Ordinal)}` | {(result.Problem is null ? "as recorded" : "DIFFERS")} |");
                if (result.Problem is not null)
                    problems.Append($"\n{transcript.Title}\n  {result.Command}\n  {result.Problem.Replace("\n", "\n    ", StringComparison.Ordinal)}\n");
            }
            stage.EndServers();
        }
        Assert.True(problems.Length == 0, problems.ToString());
    }
}
