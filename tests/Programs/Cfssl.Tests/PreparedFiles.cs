using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>The files with which every test of a class begins. The first test makes them, and the others get copies: keys take longer
/// to make than most tests take to run.</summary>
/// <remarks>For one class, whose tests run one after the other. No file may name its folder.</remarks>
internal sealed class PreparedFiles
{
    private (string Name, byte[] Bytes, UnixFileMode Mode)[]? _files;

    /// <param name="make">Writes the files into the folder.</param>
    public void Fill(TempDirectory folder, Action make)
    {
        if (_files is null)
        {
            make();
            _files = [.. Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories)
                .Select(path => (Path.GetRelativePath(folder.Path, path), File.ReadAllBytes(path), new FileInfo(path).UnixFileMode))];
            return;
        }
        foreach ((string name, byte[] bytes, UnixFileMode mode) in _files)
        {
            string path = folder.Combine(name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, bytes);
            if (Os.IsUnix)
                File.SetUnixFileMode(path, mode);
        }
    }
}
