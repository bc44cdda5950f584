using System.Text.Json;
using Etcd.Cli;
using Etcd.Server.Boot;

namespace Etcd.App.Commands;

/// <summary>What <c>etcd check</c> has found. A member starts in spite of warnings.</summary>
internal sealed record CheckReport
{
    public bool IsReady => Problems.Count == 0;

    public string ProblemLines => string.Concat(Problems.Select(static one => $"  problem  {one.Message}\n  fix      {one.Cure}\n"));

    public string WarningLines => string.Concat(Warnings.Select(static one => $"  warning  {one}\n"));

    public IReadOnlyList<BootException> Problems { get; private init; } = [];

    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>Reads the output of an <c>etcd check -w json</c> in another process.</summary>
    /// <exception cref="JsonException">It is not JSON.</exception>
    public static CheckReport Parse(string output)
    {
        using var json = JsonDocument.Parse(output);
        return new CheckReport()
            .WithWarnings(json.RootElement.GetProperty("warnings").EnumerateArray().Select(static one => one.ToString()))
            .WithProblems(json.RootElement.GetProperty("problems").EnumerateArray()
                .Select(static one => new BootException(one.GetProperty("message").ToString(), one.GetProperty("fix").ToString())));
    }

    public CheckReport WithProblems(params IEnumerable<BootException> found) => this with { Problems = [.. Problems, .. found] };

    public CheckReport WithWarnings(IEnumerable<string> found) => this with { Warnings = [.. Warnings.Union(found)] };

    public void WriteTo(JsonResult json) => json.Member("ready", IsReady)
        .Objects("problems", Problems, one => json.Member("message", one.Message).Member("fix", one.Cure)).Member("warnings", Warnings);
}
