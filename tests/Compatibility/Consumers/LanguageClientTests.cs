using Consumers.Programs;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Consumers;

/// <summary>Clients that others wrote in other languages do all that their documentation promises.</summary>
public sealed class LanguageClientTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public void PythonEtcd3_DocumentedFeatures_Work() => RunFeatures(Scripts.RequirePython("etcd3"), "python/features.py");

    [Fact]
    public void NodeEtcd3_DocumentedFeatures_Work() => RunFeatures(Scripts.RequireNode(), "node/features.js");

    public void Dispose() => _folder.Dispose();

    private void RunFeatures(string interpreter, string script)
    {
        using EtcdProcess server = EtcdProcess.StartNew(_folder);
        ToolResult result = RealTool.Run(interpreter, [Scripts.PathOf(script), server.ClientPort.ToString()]);
        Assert.True(
            result.ExitCode == 0 && result.Output.EndsWith("done\n", StringComparison.Ordinal),
            $"{script} ended with {result.ExitCode} after\n{result.Output}\n{result.Error}\nThe server said:\n{server.Log}");
    }
}
