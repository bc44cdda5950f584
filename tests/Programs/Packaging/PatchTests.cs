using System.IO.Compression;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Packaging;

/// <summary>packaging/check-patches.sh, with a folder as NuGet's feed and a server for the audit's data.</summary>
public sealed class PatchTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly ScriptedHttpServer _audit;
    private string _vulnerable = "(, 1.0.0)";

    public PatchTests()
    {
        RealTool.Require("jq", "jq");
        _audit = new ScriptedHttpServer(request => ScriptedHttpServer.Response(200, AuditFile(request)));
        Directory.CreateDirectory(_folder.Combine("feed"));
        Publish("Library", "1.2.3");
        Publish("Runtime.Pack", "10.0.9");
        File.WriteAllText(_folder.Combine("program.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Library" Version="1.2.3" />
                <PackageDownload Include="Runtime.Pack" Version="[10.0.9]" />
              </ItemGroup>
            </Project>
            """);
    }

    [Fact]
    public void NewerMinorVersionsAndPreviews_AreNotDemanded()
    {
        Publish("Library", "1.3.0");
        Publish("Runtime.Pack", "10.0.10-preview.1");

        ToolResult result = Check("feed", _audit.Endpoint);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    [Fact]
    public void NewerPatch_Fails_AlsoWithoutAuditData()
    {
        Publish("Runtime.Pack", "10.0.10");

        ToolResult result = Check("feed", audit: null);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("Runtime.Pack 10.0.9 has the newer patch 10.0.10", result.Error, StringComparison.Ordinal);
        Assert.Contains("could not check for vulnerabilities", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Advisory_Fails()
    {
        _vulnerable = "(, 2.0.0)";

        ToolResult result = Check("feed", _audit.Endpoint);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("'Library' 1.2.3 has a known low severity vulnerability", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Sources_ThatFail_AreSaidToBeUnchecked()
    {
        using var broken = new ScriptedHttpServer(_ => ScriptedHttpServer.Response(404));
        RealTool.Run("/usr/bin/env", ["dotnet", "restore", "--source", "feed", "--packages", "packages"], directory: _folder.Path)
            .Succeeded();

        ToolResult result = Check($"{broken.Endpoint}/index.json", audit: null);

        Assert.Contains("could not check for newer patches", result.Succeeded().Error, StringComparison.Ordinal);
        Assert.Contains("could not check for vulnerabilities", result.Error, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _audit.Dispose();
        _folder.Dispose();
    }

    private string AuditFile(Request request) => request.Path switch
    {
        "/index.json" =>
            $$"""{"version": "3.0.0", "resources": [{"@id": "{{_audit.Endpoint}}/pages", "@type": "VulnerabilityInfo/6.7.0"}]}""",
        "/pages" => $$"""[{"@name": "base", "@id": "{{_audit.Endpoint}}/base", "@updated": "2026-01-01T00:00:00Z"}]""",
        _ => $$"""{"library": [{"severity": 0, "url": "https://advisories.invalid/1", "versions": "{{_vulnerable}}"}]}""",
    };

    private void Publish(string name, string version)
    {
        using ZipArchive package = ZipFile.Open(_folder.Combine($"feed/{name}.{version}.nupkg"), ZipArchiveMode.Create);
        package.CreateEntry($"lib/net11.0/{name}.dll");
        using var spec = new StreamWriter(package.CreateEntry($"{name}.nuspec").Open());
        spec.Write($"<package><metadata><id>{name}</id><version>{version}</version><description>-</description></metadata></package>");
    }

    private ToolResult Check(string feed, string? audit)
    {
        static string Source(string address) => $"""<add key="test" value="{address}" allowInsecureConnections="true" />""";
        File.WriteAllText(_folder.Combine("nuget.config"), $"""
            <configuration>
              <packageSources><clear />{Source(feed)}</packageSources>
              <auditSources><clear />{(audit is null ? "" : Source($"{audit}/index.json"))}</auditSources>
            </configuration>
            """);
        var folders = new Dictionary<string, string>
        {
            ["NUGET_PACKAGES"] = _folder.Combine("packages"),
            ["NUGET_HTTP_CACHE_PATH"] = _folder.Combine("cache"),
        };
        return RealTool.Run(Path.Combine(Packages.Sources, "check-patches.sh"), [], "program.csproj\n", _folder.Path, folders, Wait.Limit);
    }
}
