using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Store.AtRest;

namespace Etcd.Server.Membership;

/// <summary>Empty files in which a member remembers that it was removed or fenced. It can learn either from outside its log, and its next
/// start may not reach the source again (docs/adr/0072-forks-and-fences.md).</summary>
internal sealed class ExclusionMarks(IFileSystem files, MemberOptions options, Logger log)
{
    public string RemovalPath { get; } = Path.Combine(options.MemberDirectory, MemberLayout.Removed);

    public bool IsRemoved => files.FileExists(RemovalPath);

    /// <summary>The ids of the fences against that cluster which this member has seen, whether or not they were lifted.</summary>
    public IEnumerable<string> FencesOf(ulong clusterId) => MemberLayout.FencesIn(files.List(options.MemberDirectory), clusterId);

    public void NoteFence(ulong clusterId, string id) =>
        Create(Path.Combine(options.MemberDirectory, MemberLayout.FenceName(clusterId, id)));

    public void NoteRemoval() => Create(RemovalPath);

    public void ForgetRemoval()
    {
        if (!IsRemoved)
            return;
        files.DeleteFile(RemovalPath);
        files.SyncDirectory(options.MemberDirectory);
    }

    private void Create(string path)
    {
        try
        {
            files.OpenFile(path, FileOpenMode.OpenOrCreate).Dispose();
            files.SyncDirectory(options.MemberDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn(
                "cannot record that this member is removed or fenced, so it may take writes after a restart",
                ("path", path), LogField.Error(failure), ("fix", "disable its service"));
        }
    }
}
