using System.Text;
using Etcd.Foundation.Files;
using Etcd.Server.Boot;
using Etcd.Store.AtRest;

namespace Etcd.Server.Lifecycle;

/// <summary>The file in which a member remembers that it has seen itself running elsewhere. Without it, a copy would take the original's
/// place as soon as that restarts. It has one line: the format's version, a space, and the peer URL.</summary>
internal sealed class DuplicateMark(IFileSystem files, MemberOptions options)
{
    private const string Version = "1 ";
    private const int MostBytes = 1024;

    private readonly string _path = Path.Combine(options.MemberDirectory, MemberLayout.RunsElsewhere);

    /// <returns>Null if there is no such file, or if a crash has cut it off.</returns>
    public string? Read()
    {
        if (!files.FileExists(_path))
            return null;
        string line = Encoding.UTF8.GetString(WholeFile.Read(files, _path, MostBytes));
        return line.StartsWith(Version, StringComparison.Ordinal) && line.EndsWith('\n') ? line[Version.Length..^1] : null;
    }

    /// <param name="url">Null deletes the file.</param>
    public void Write(string? url)
    {
        if (url == Read())
            return;
        if (url is null)
        {
            files.DeleteFile(_path);
        }
        else
        {
            if (!files.DirectoryExists(options.MemberDirectory))
                DataDirectory.Create(files, options);
            using IFile file = files.OpenFile(_path, FileOpenMode.Truncate);
            file.Write(0, Encoding.UTF8.GetBytes($"{Version}{url}\n"));
            file.Sync();
        }
        files.SyncDirectory(options.MemberDirectory);
    }
}
