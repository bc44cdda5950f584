namespace Etcd.Testing;

/// <summary>A new folder for the data of one test server.</summary>
internal sealed class TestFolder
{
    public string Path { get; } = Directory.CreateTempSubdirectory("etcd-testing-").FullName;

    public void Delete()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // The test has deleted it, or the server was disposed twice.
        }
    }
}
