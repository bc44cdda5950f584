using Etcd.TestKit;

namespace DotnetSamples;

/// <summary>Makes projects of the C# in docs/start/dotnet.md, one for each list of packages that a fragment names in its first line.</summary>
/// <remarks>A fragment gets nothing but the implicit usings of its kind of project, and the variables that the guide introduces.</remarks>
internal static class GuideProjects
{
    /// <summary>The project that runs the guide's first fragment, which is a whole program.</summary>
    public const string FirstProgram = "guide0";

    /// <returns>The projects' files, relative to the folder.</returns>
    public static IReadOnlyList<string> Write(string folder, string version)
    {
        List<string> projects = [];
        foreach (IGrouping<string, GuideFragment> group in GuideFragment.ReadAll().GroupBy(static fragment => fragment.Packages))
        {
            string name = $"guide{projects.Count}", path = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
            (string sdk, string? builder) = KindOf(group.Key);
            foreach (GuideFragment fragment in group)
            {
                string source = fragment.Number == 0 ? fragment.Usings + fragment.Statements : Wrap(fragment, builder);
                File.WriteAllText(Path.Combine(path, $"Fragment{fragment.Number}.cs"), source);
            }
            IEnumerable<string> references =
                group.Key.Split(", ").Select(id => $"""<PackageReference Include="{id}" Version="{version}" />""");
            // An app host has this framework too. Without it, the restore downloads its libraries as packages.
            if (group.Key == "Etcd.Aspire.Hosting")
                references = references.Append("""<FrameworkReference Include="Microsoft.AspNetCore.App" />""");
            File.WriteAllText(Path.Combine(path, $"{name}.csproj"), $"""
                <Project Sdk="{sdk}">
                  <PropertyGroup>
                    <OutputType>{(name == FirstProgram ? "Exe" : "Library")}</OutputType>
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

    private static string Wrap(GuideFragment fragment, string? builder) => $$"""
        {{fragment.Usings}}
        namespace Fragment{{fragment.Number}};
        public abstract class Given
        {
            protected abstract {{(builder is null ? "Etcd.Client.EtcdClient client" : builder + " builder")}} { get; }
            protected abstract CancellationToken cancellationToken { get; }
            public async Task RunAsync()
            {
        {{fragment.Statements}}
            }
        }
        {{fragment.Types}}
        """;
}
