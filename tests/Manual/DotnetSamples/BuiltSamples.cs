using Etcd.TestKit;

namespace DotnetSamples;

/// <summary>The samples and the fragments of the guide, built outside the repository against packages that were just packed.</summary>
public sealed class BuiltSamples : IAsyncLifetime
{
    // No cache has packages of this version, and the samples unpack theirs into the temporary folder.
    private const string Version = "3.999.0";

    private static readonly string s_repository = Path.GetFullPath(Path.Combine(Golden.Root, "..", ".."));

    private readonly TempDirectory _folder = new();

    private string Packages => _folder.Combine("out/packages");

    public async ValueTask InitializeAsync()
    {
        await RunAsync("dotnet", "pack", s_repository, $"-p:PackageVersion={Version}", "-o", Packages, "-maxcpucount:1", "-v", "quiet");
        await RunAsync("cp", "-R", Path.Combine(s_repository, "samples"), _folder.Path);
        AddTheGuide();
        string cache = (await RunAsync("dotnet", "nuget", "locals", "global-packages", "--list")).Split(':', 2)[1].Trim();
        await RunAsync(
            "dotnet", "build", _folder.Combine("samples/samples.slnx"), "-maxcpucount:1", "-v", "quiet", "-p:RunAnalyzers=false", "-p:NuGetAudit=false",
            $"-p:RestorePackagesPath={_folder.Combine("unpacked")}", $"-p:RestoreAdditionalProjectFallbackFolders={cache}");
    }

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    internal RunningProgram Start(string sample, params string[] arguments) =>
        new("dotnet", [_folder.Combine($"samples/{sample}/bin/Debug/net11.0/{sample}.dll"), .. arguments]);

    /// <summary>Installs a program as a .NET tool, and returns the path of its command.</summary>
    internal async Task<string> InstallToolAsync(string name)
    {
        string tools = _folder.Combine("my tools");
        await RunAsync("dotnet", "tool", "install", $"Etcd.Tools.{name}", "--tool-path", tools, "--source", Packages);
        return Path.Combine(tools, name);
    }

    private void AddTheGuide()
    {
        string solution = _folder.Combine("samples/samples.slnx");
        string projects = string.Concat(
            GuideProjects.Write(_folder.Combine("samples"), Version).Select(static path => $"""<Project Path="{path}" />"""));
        File.WriteAllText(solution, File.ReadAllText(solution).Replace("</Solution>", projects + "</Solution>", StringComparison.Ordinal));
    }

    private static async Task<string> RunAsync(params string[] command)
    {
        using var program = new RunningProgram("/usr/bin/env", command);
        return await program.FinishAsync();
    }
}
