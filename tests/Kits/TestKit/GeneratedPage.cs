namespace Etcd.TestKit;

/// <summary>A page of the manual that a test makes from the code, so that the two cannot drift apart.</summary>
public static class GeneratedPage
{
    /// <summary>The page as it is committed. With <c>ETCD_DOCS_REWRITE=1</c> it is first replaced by <paramref name="current"/>.</summary>
    /// <param name="name">Relative to <c>docs</c>.</param>
    public static string Read(string name, string current)
    {
        string path = Path.GetFullPath(Path.Combine(Golden.Root, "..", "..", "docs", name));
        if (Environment.GetEnvironmentVariable("ETCD_DOCS_REWRITE") == "1")
            File.WriteAllText(path, current);
        return File.ReadAllText(path);
    }
}
