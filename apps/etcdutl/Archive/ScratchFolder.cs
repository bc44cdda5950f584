using Etcd.Cli;
using Etcd.Restoring.Offline;

namespace Etcdutl.Archive;

/// <summary>A private folder for the database of a replay, deleted at the end.</summary>
internal sealed class ScratchFolder : IDisposable
{
    private const string FlagName = "scratch-dir";

    private readonly string _path;

    /// <param name="usualParent">Used without the flag; null for the folder for temporary files.</param>
    public ScratchFolder(CommandRun run, string? usualParent = null)
    {
        string parent = run.Flags.Text(FlagName) is { Length: > 0 } chosen ? chosen : usualParent ?? Path.GetTempPath();
        _path = Path.Combine(parent, $"etcd-replay-{Guid.NewGuid():N}");
        try
        {
            Invocation.Files.CreateDirectory(_path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new OfflineException(FileProblem.Describe("mkdir", _path, problem), Fix, problem);
        }
    }

    public string Database => Path.Combine(_path, "db");

    private static string Fix => $"name a folder with room for a copy of the database in --{FlagName}";

    public static Flag Flag(string usual) =>
        Etcd.Cli.Flag.Text(FlagName, "", $"Where to keep a temporary copy of the database (default: {usual})");

    /// <summary>Gives a full disk the flag that helps.</summary>
    public async Task<T> ExplainAsync<T>(Task<T> replay)
    {
        try
        {
            return await replay;
        }
        catch (IOException problem)
        {
            throw new OfflineException($"cannot replay in {Path.GetDirectoryName(_path)}: {problem.Message}", Fix, problem);
        }
    }

    public void Dispose() => Invocation.Files.DeleteDirectory(_path);
}
