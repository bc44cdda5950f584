using Etcd.TestKit;

namespace Desktop.Guide;

/// <summary>Compiles all examples of docs/start/dotnet.md into one program, which passes them to <see cref="ExampleRunner"/>.</summary>
internal static class GuideProgram
{
    /// <param name="hasTls">If false, the example with three members runs in clear text.</param>
    /// <returns>The program's path, without an extension.</returns>
    public static string Build(string folder, bool hasTls)
    {
        IReadOnlyList<GuideFragment> fragments = GuideFragment.ReadAll();
        foreach (GuideFragment fragment in fragments)
            File.WriteAllText(Path.Combine(folder, $"Example{fragment.Number}.cs"), Wrap(fragment, hasTls));
        string examples = string.Join(", ", fragments.Select(static fragment => $"Example{fragment.Number}.Code.RunAsync"));
        File.WriteAllText(
            Path.Combine(folder, "Program.cs"),
            $"await {typeof(ExampleRunner)}.RunAllAsync(args.FirstOrDefault(), [{examples}]);");
        File.WriteAllText(Path.Combine(folder, "guide.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup><Reference Include="{AppContext.BaseDirectory}*.dll" /></ItemGroup>
            </Project>
            """);
        string[] build = ["build", "-o", "out", "--disable-build-servers", "-p:RunAnalyzers=false"];
        RealTool.Run("dotnet", build, directory: folder, limit: Wait.Limit).Succeeded();
        using var pki = new TestPki();
        File.Copy(pki.CaFile, Path.Combine(folder, "out/ca.pem"));
        return Path.Combine(folder, "out/guide");
    }

    /// <summary>Declares the variables that the guide introduces, and replaces its made-up hosts and folders.</summary>
    private static string Wrap(GuideFragment fragment, bool hasTls)
    {
        string statements = fragment.Statements
            .Replace("m1:2379,m2:2379", "\" + stage.Address + \"", StringComparison.Ordinal)
            .Replace("/var/lib/app/etcd", "app.etcd", StringComparison.Ordinal)
            .Replace("Tls = true", hasTls ? "Tls = true" : "Tls = false", StringComparison.Ordinal);
        string client = statements.Contains("var client", StringComparison.Ordinal) ? "" : "var client = stage.Client;";
        string builder = !statements.Contains("builder.", StringComparison.Ordinal) ? ""
            : fragment.Packages == "Etcd.Aspire.Hosting" ? "var builder = stage.NewAppHost();"
            : "var builder = stage.NewWebHost();";
        return $$"""
            {{fragment.Usings}}
            namespace Example{{fragment.Number}};
            static class Code
            {
                public static async Task RunAsync({{typeof(ExampleStage)}} stage, CancellationToken cancellationToken)
                {
                    {{client}}
                    {{builder}}
            {{statements}}
                }
            }
            {{fragment.Types}}
            """;
    }
}
