using Etcd.Server.Boot;

namespace Etcd.App.Commands;

/// <summary>What <c>etcd check</c> has found, as lines for the operator. A member starts in spite of warnings.</summary>
internal sealed record CheckReport(string Problems = "", string Warnings = "")
{
    private const string WarningLabel = "  warning  ";

    /// <summary>Reads the output of an <c>etcd check</c> in another process.</summary>
    public static CheckReport Parse(string output, bool hasFailed)
    {
        ILookup<bool, string> lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .ToLookup(static line => line.StartsWith(WarningLabel, StringComparison.Ordinal), static line => line + "\n");
        return new CheckReport(hasFailed ? string.Concat(lines[false]) : "", string.Concat(lines[true]));
    }

    public CheckReport WithProblems(params IEnumerable<BootException> found) =>
        this with { Problems = Problems + string.Concat(found.Select(static one => $"  problem  {one.Message}\n  fix      {one.Cure}\n")) };

    public CheckReport WithWarnings(IEnumerable<string> found) =>
        this with { Warnings = Warnings + string.Concat(found.Distinct().Select(static one => $"{WarningLabel}{one}\n")) };
}
