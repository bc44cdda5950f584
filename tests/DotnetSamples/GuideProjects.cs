using System.Text.RegularExpressions;

namespace DotnetSamples;

/// <summary>Makes projects of the C# in docs/start/dotnet.md, one for each list of packages that a fragment names in its first line.</summary>
/// <remarks>A fragment gets nothing but the implicit usings of its kind of project, and the variables that the guide introduces.</remarks>
internal static partial class GuideProjects
{
    /// <summary>The project that runs the guide's first fragment, which is a whole program.</summary>
    public const string FirstProgram = "guide0";

    /// <returns>The projects' files, relative to the folder.</returns>
    public static IReadOnlyList<string> Write(string guide, string folder, string version)
    {
        MatchCollection fragments = Fragment().Matches(guide);
        Assert.Equal(guide.Split("```csharp").Length - 1, fragments.Count);
        List<string> projects = [];
        foreach (IGrouping<string, Match> group in fragments.GroupBy(static fragment => fragment.Groups["packages"].Value))
        {
            string name = $"guide{projects.Count}", path = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
            (string sdk, string? builder) = KindOf(group.Key);
            foreach (Match fragment in group)
            {
                string source = fragment == fragments[0] ? fragment.Value.Split("```")[1]["csharp".Length..] : Wrap(fragment, builder);
                File.WriteAllText(Path.Combine(path, $"Fragment{fragment.Index}.cs"), source);
            }
            IEnumerable<string> references =
                group.Key.Split(", ").Select(id => $"""<PackageReference Include="{id}" Version="{version}" />""");
            // An app host has this framework too. Without it, the restore downloads its libraries as packages.
            if (group.Key == "Etcd.Aspire.Hosting")
                references = references.Append("""<FrameworkReference Include="Microsoft.AspNetCore.App" />""");
            // C# 12 is what programs for .NET 8 have.
            File.WriteAllText(Path.Combine(path, $"{name}.csproj"), $"""
                <Project Sdk="{sdk}">
                  <PropertyGroup>
                    <OutputType>{(name == FirstProgram ? "Exe" : "Library")}</OutputType>
                    <LangVersion>12</LangVersion>
                    <WarningsAsErrors>nullable</WarningsAsErrors>
                    <StaticWebAssetsEnabled>false</StaticWebAssetsEnabled>
                  </PropertyGroup>
                  <ItemGroup>{string.Concat(references)}</ItemGroup>
                </Project>
                """);
            projects.Add($"{name}/{name}.csproj");
        }
        return projects;
    }

    private static (string Sdk, string? Builder) KindOf(string packages) => packages switch
    {
        "Etcd.Client.Extensions" or "Etcd.Hosting" => ("Microsoft.NET.Sdk.Web", "Microsoft.AspNetCore.Builder.WebApplicationBuilder"),
        "Etcd.Aspire.Hosting" => ("Microsoft.NET.Sdk", "global::Aspire.Hosting.IDistributedApplicationBuilder"),
        _ => ("Microsoft.NET.Sdk", null),
    };

    private static string Wrap(Match fragment, string? builder) => $$"""
        {{fragment.Groups["usings"]}}
        namespace Fragment{{fragment.Index}};
        public abstract class Given
        {
            protected abstract {{(builder is null ? "Etcd.Client.EtcdClient client" : builder + " builder")}} { get; }
            protected abstract CancellationToken cancellationToken { get; }
            public async Task RunAsync()
            {
        {{fragment.Groups["statements"]}}
            }
        }
        {{fragment.Groups["types"]}}
        """;

    [GeneratedRegex(
        @"^```csharp\n// Packages?: (?<packages>[^\n]+)\n(?<usings>(using [\w.]+;\n)*)(?<statements>.*?)(?<types>^(class|record) .*?)?^```",
        RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Fragment();
}
