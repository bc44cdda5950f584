using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>One renderer words the advice for systemd, so that a pod, a container or a desktop does not get it by accident.</summary>
public sealed partial class RemedyTests
{
    private const string Renderer = "src/base/Etcd.Foundation/Remedies/SystemdService.cs";

    /// <summary>This shell script runs systemctl itself.</summary>
    private const string Script = "src/base/Etcd.Pki/Cluster/MachineScript.cs";

    [Fact]
    public void SystemdsPrograms_InAdvice_AreNamedOnlyByTheRenderer() =>
        Assert.Equal([Renderer, Script], Sources(static line => InAdvice().IsMatch(line)));

    /// <summary>Go's command does not keep the cluster's version, so only the tools that offer it name it.</summary>
    [Fact]
    public void Libraries_Advice_NamesOnlyTheRecommendedRestore() => Assert.DoesNotContain(
        Sources(static line => line.Contains("snapshot restore", StringComparison.Ordinal)),
        static path => path.StartsWith("src/", StringComparison.Ordinal));

    /// <summary>The other is a gRPC status, which has a fix only if the server has sent one.</summary>
    [Fact]
    public void Exceptions_WithAFix_InheritIt() => Assert.Equal(
        [
            "src/base/Etcd.Foundation/Remedies/FixableException.cs",
            "src/transport/Etcd.Grpc/Status/RpcException.cs",
        ],
        Sources(static line => OwnFix().IsMatch(line)).Where(static path => path.EndsWith("Exception.cs", StringComparison.Ordinal)));

    private static IEnumerable<string> Sources(Func<string, bool> matches) => Repository.Sources("src").Concat(Repository.Sources("apps"))
        .Where(path => File.ReadLines(path).Any(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && matches(line)))
        .Select(static path => Repository.WithSlashes(Path.GetRelativePath(Repository.Root, path))).Order(StringComparer.Ordinal);

    /// <summary>The bare name in quotes is a program that the code starts.</summary>
    [GeneratedRegex("""(system|journal)ctl(?!",)""", RegexOptions.ExplicitCapture)]
    private static partial Regex InAdvice();

    [GeneratedRegex(@"public string\?? (Fix|Cure) ", RegexOptions.ExplicitCapture)]
    private static partial Regex OwnFix();
}
