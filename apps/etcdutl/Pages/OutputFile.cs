using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;

namespace Etcdutl.Pages;

/// <summary>The file that a command writes, under another name until it is whole. The command's input is never touched.</summary>
internal sealed class OutputFile : IDisposable
{
    private readonly string _path;

    private OutputFile(string path)
    {
        _path = path;
        DraftPath = path + ".part";
    }

    /// <summary>Where to write.</summary>
    public string DraftPath { get; }

    public static Flag Flag(string usage, char shorthand = '\0') => Etcd.Cli.Flag.Text("output", "", usage, shorthand).Needed();

    /// <exception cref="OfflineException">The path is the input's, or a server has what is there open.</exception>
    public static OutputFile Create(string source, string path)
    {
        if (path.Length == 0)
            throw new OfflineException("output database path wasn't given, specify output database file path with --output option");
        if (Directory.Exists(path))
            throw new OfflineException($"open {path}: is a directory");
        if (File.Exists(path))
        {
            // Locks tell what names do not: links to one file.
            using IFile input = Invocation.Files.OpenFile(source, FileOpenMode.Read), output = Invocation.Files.OpenFile(path, FileOpenMode.ReadWrite);
            if (!input.TryLock(FileLockKind.FlockShared) || !output.TryLock(FileLockKind.FlockExclusive))
                throw new OfflineException($"{GoString.Quote(path)} is the source file itself or in use", "name another file: the source stays as it is");
        }
        var created = new OutputFile(path);
        Invocation.Files.DeleteFile(created.DraftPath);
        return created;
    }

    /// <summary>Creates a copy of the input to be changed.</summary>
    public static OutputFile Copy(string source, string path)
    {
        OutputFile output = Create(source, path);
        try
        {
            File.Copy(source, output.DraftPath);
            return output;
        }
        catch
        {
            output.Dispose();
            throw;
        }
    }

    /// <summary>Gives the whole file its name.</summary>
    public void Keep()
    {
        Invocation.Files.Rename(DraftPath, _path);
        Invocation.Files.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(_path))!);
    }

    /// <summary>Deletes what was not kept.</summary>
    public void Dispose() => Invocation.Files.DeleteFile(DraftPath);
}
