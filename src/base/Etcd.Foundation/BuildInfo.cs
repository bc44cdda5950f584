using System.Reflection;

namespace Etcd.Foundation;

/// <summary>Release, commit and date of the running program. Only published programs know them (apps/Directory.Build.props).</summary>
public static class BuildInfo
{
    // "release;commit;date", each as packaging/version.sh prints it.
    private static readonly string[] s_parts =
        Assembly.GetEntryAssembly()?.GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(static item => item.Key == "Build")?.Value?.Split(';') ?? [];

    /// <summary>Such as <c>3.7.1+sharp.8</c>; null if unknown.</summary>
    public static string? Release => s_parts is [{ Length: > 0 } release, _, _] ? release : null;

    /// <summary>The commit, with "-dirty" if files had been changed; null if unknown.</summary>
    public static string? Commit => s_parts is [_, { Length: > 0 } commit, _] ? commit : null;

    /// <summary>Lines for the end of what <c>--version</c> prints, after <see cref="Commit"/>; empty if nothing is known.</summary>
    public static string Lines => s_parts is [{ Length: > 0 } release, { Length: > 0 }, var date] ? $"Release: {release}\nBuild date: {date}\n" : "";

    /// <summary>The same with the commit, for programs whose text has no place for it.</summary>
    public static string AllLines => Commit is { } commit ? $"Git SHA: {commit}\n{Lines}" : "";
}
