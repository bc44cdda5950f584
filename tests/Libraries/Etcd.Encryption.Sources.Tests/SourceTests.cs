using Etcd.TestKit;

namespace Etcd.Encryption.Sources.Tests;

/// <summary>A folder, and variables that have nothing of this machine's.</summary>
public abstract class SourceTests : IDisposable
{
    protected TempDirectory Folder { get; } = new();

    protected Dictionary<string, string> Variables { get; } = [];

    protected KeySources Sources => new(Variables.GetValueOrDefault);

    public void Dispose()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static void AssertFails(KeyError error, string text, Action action)
    {
        KeyException failure = Assert.Throws<KeyException>(action);
        Assert.Contains(text, $"{failure.Message}; {failure.Fix}", StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", $"{failure}{failure.Fix}", StringComparison.Ordinal);
        Assert.Equal(error, failure.Error);
    }

    protected DataKey Create(string keys, string recovery = "") =>
        Sources.Open(keys, recovery).Create(DateTimeOffset.UnixEpoch, TestContext.Current.CancellationToken);

    protected void AssertOpens(string keys, DataKey key) =>
        Assert.Equal(key.Id, Sources.Open(keys).Open(key.Header.Span, "db", TestContext.Current.CancellationToken).Id);

    /// <returns>As a source.</returns>
    protected string Write(string name, string text)
    {
        File.WriteAllText(Folder.Combine(name), text);
        return "file:" + Folder.Combine(name);
    }
}
