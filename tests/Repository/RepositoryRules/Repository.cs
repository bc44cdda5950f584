namespace RepositoryRules;

/// <summary>The working tree that the running test was built from.</summary>
internal static class Repository
{
    private static readonly string[] s_folders = ["apps", "benchmarks", "docs", "packaging", "sim", "src", "tests"];

    public static string Root { get; } = Find();

    /// <summary>The folders with sources or documents.</summary>
    public static IReadOnlyList<string> Folders => s_folders;

    public static string Combine(string path) => Path.Combine(Root, path);

    /// <summary>Windows accepts slashes too, so the tests look only for those.</summary>
    public static string WithSlashes(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>Our own C# files below a folder, without build output.</summary>
    public static IEnumerable<string> Sources(string folder) =>
        Directory.EnumerateFiles(Combine(folder), "*.cs", SearchOption.AllDirectories).Select(WithSlashes)
            .Where(static path => !path.Contains("/obj/", StringComparison.Ordinal) && !path.Contains("/bin/", StringComparison.Ordinal));

    /// <summary>Our own documents, without those of packages and of build output.</summary>
    public static IEnumerable<string> Documents() =>
        Directory.EnumerateFiles(Root, "*.md")
            .Concat(s_folders.SelectMany(static folder => Directory.EnumerateFiles(Combine(folder), "*.md", SearchOption.AllDirectories)))
            .Select(WithSlashes)
            .Where(static file => !file.Contains("/node_modules/", StringComparison.Ordinal) && !file.Contains("/bin/", StringComparison.Ordinal));

    private static string Find()
    {
        DirectoryInfo? folder = new(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Etcd.slnx")))
            folder = folder.Parent;
        return folder?.FullName ?? throw new DirectoryNotFoundException("no Etcd.slnx above " + AppContext.BaseDirectory);
    }
}
