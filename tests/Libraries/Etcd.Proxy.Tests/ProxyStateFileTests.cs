using Etcd.Foundation.Files;
using Etcd.TestKit;

namespace Etcd.Proxy.Tests;

public sealed class ProxyStateFileTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public void Write_LeavesGosText_AndReadsBack()
    {
        var state = new ProxyStateFile(RealFileSystem.Instance, _folder.Path);
        Assert.Null(state.Read());
        state.Write(["http://a:1", "http://b:2"]);
        state.Write(["http://a:1"]);
        Assert.Equal("{\"PeerURLs\":[\"http://a:1\"]}", File.ReadAllText(state.Path));
        Assert.Equal(["http://a:1"], state.Read());
        Assert.Equal([state.Path], Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("{\"PeerURLs\":7}")]
    public void Read_DamagedFile_NamesIt(string text)
    {
        var state = new ProxyStateFile(RealFileSystem.Instance, _folder.Path);
        File.WriteAllText(state.Path, text);
        Assert.Contains(state.Path, Assert.Throws<InvalidDataException>(state.Read).Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();
}
