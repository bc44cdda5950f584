using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;

namespace Etcdutl;

/// <summary>Explains an error of the disk in a command that replaces a member's data only when the new data is complete.</summary>
internal static class UntouchedData
{
    /// <param name="copy">What the command writes.</param>
    public static OfflineException Explain(string command, IOException problem, string copy) => new(
        $"cannot {command}: {problem.Message}",
        problem is FileInUseException
            ? $"the old data is untouched; {DiskErrors.SimpleFixFor(problem)}"
            : $"the old data is untouched. Its disk needs room for {copy}, and 64 MB for the log",
        problem);
}
