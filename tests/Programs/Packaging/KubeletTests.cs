using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Packaging;

/// <summary>The trials in packaging/kubernetes-trials/, each on a real Kubernetes node of its own.</summary>
[Trait("Kind", "Trial")]
public sealed partial class KubeletTests(TempDirectory packages) : IClassFixture<TempDirectory>
{
    public static TheoryData<string> Trials =>
    [
        .. Directory.GetFiles(Path.Combine(Packages.Sources, "kubernetes-trials"), "*.sh")
            .SelectMany(static file => TrialFunction().Matches(File.ReadAllText(file))).Select(static found => found.Groups["name"].Value),
    ];

    [Theory(Explicit = true)]
    [MemberData(nameof(Trials))]
    public void Trial_OnARealNode_Passes(string trial)
    {
        RealTool.RequireFromConda("kubelet", "kubernetes-server", "./dev test --long");
        RealTool.RequirePrivileges("a kubelet needs root");
        if (!File.Exists(packages.Combine("SHA256SUMS")))
            Packages.Build([Path.Combine(Packages.Sources, "..", "out", "bin"), packages.Path, "image", "chart"]);

        string script = Path.Combine(Packages.Sources, "try-kubernetes.sh");
        RealTool.Run(script, [packages.Path, trial], limit: TimeSpan.FromMinutes(30)).Succeeded();
    }

    [GeneratedRegex(@"^try_(?<name>\w+)\(\)", RegexOptions.Multiline)]
    private static partial Regex TrialFunction();
}
