namespace Etcd.TestKit;

/// <summary>A fresh folder of a test's own, deleted with everything in it at the end.</summary>
public sealed class TempDirectory : IDisposable
{
    public TempDirectory() => Path = Directory.CreateTempSubdirectory("etcd-test-").FullName;

    public string Path { get; }

    /// <summary>Replaces each slash with this system's separator.</summary>
    public static string Native(string path) => path.Replace('/', System.IO.Path.DirectorySeparatorChar);

    public string Combine(string name) => System.IO.Path.Combine(Path, Native(name));

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
