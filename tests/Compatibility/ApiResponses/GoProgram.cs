using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ApiResponses;

/// <summary>A server of Go's etcd.</summary>
internal sealed record GoProgram(string Path, Version Release)
{
    private const string Variable = "THEIRS";

    public static string[] Names => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given ? [given] : ["3.4", "3.5"];

    /// <param name="name">One of <see cref="Names"/>.</param>
    public static GoProgram Find(string name)
    {
        string path = name switch
        {
            "3.4" => EtcdProgram.Debian(),
            "3.5" => RealTool.RequireEtcd35("etcd"),
            _ => name,
        };
        return new GoProgram(path, Version.Parse(RealTool.Run(path, ["--version"]).Output.Split(' ', '\n')[2].Split('-')[0]));
    }
}
