using System.Text;
using Etcd.Audit.Reading;
using Etcd.Audit.Records;
using Etcd.Encryption;
using Etcd.TestKit.Keys;

namespace Etcd.Audit.Tests;

public sealed class SealedNameTests : IDisposable
{
    private static readonly string s_golden = Path.Combine(AppContext.BaseDirectory, "Golden/v1/sealed.log");

    private readonly Keyring _keys = new([new MemoryKeySource()]);
    private readonly Bench _bench = new() { Caller = new() { User = "secret-user", CertificateName = "secret-certificate" } };

    public SealedNameTests()
    {
        _keys.Use(_keys.Create(default, default));
        _bench.Member = _bench.Member with { FindNameKey = () => _keys.Current };
    }

    public void Dispose()
    {
        _bench.Dispose();
        _keys.Dispose();
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void Names_AreInNoFile_AndEachFileOpensAlone_AfterANewKey()
    {
        _bench.Options.MaxBytes = 4096;
        _bench.Start();
        for (int i = 0; i < 30; i++)
        {
            if (i == 15)
                _keys.Use(_keys.Create(default, default));
            _bench.Put($"secret-{i}");
            _bench.Step(afterSeconds: 1);
        }
        _bench.Add(Verbs.UserAdd, static subject => subject.Add(Detail.User, "secret-newcomer"));
        _bench.Add(Verbs.Delete, static subject => Enumerable.Range(0, 1000).ToList()
            .ForEach(i => subject.AddDeleted(Encoding.UTF8.GetBytes($"secret-old-{i}"))));
        _bench.Log.Dispose();

        Assert.True(_bench.Files.Length > 3);
        Assert.All(_bench.Lines, static line => Assert.True(line.Bytes.Span.IndexOf("secret-"u8) < 0));
        Assert.Empty(_bench.Verify().Problems);
        Assert.Equal(
            1030, _bench.Files.Sum(file => Search(new() { Prefix = [.. "secret-"u8] }, file).Matches.Sum(static one => one.Keys.Count)));
        Assert.Single(Search(new() { User = [.. "secret-newcomer"u8] }, _bench.Files).Matches);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void GoldenLog_OpensWithItsKey_AlsoFromALaterTime()
    {
        AuditFile file = Bench.FileOf(File.ReadLines(s_golden));
        SearchResult found = Search(new() { Key = [.. "secret-2"u8], Since = new(2026, 12, 26, 14, 5, 2, TimeSpan.Zero) }, file);
        Assert.Equal("secret-user", Assert.Single(found.Matches).Line.Text("user"));
        Assert.True(found.Matches[0].IsVerified);
        Assert.Equal(KeyError.Missing, Assert.Throws<KeyException>(() => new AuditSearch().Run([file], 1)).Error);
    }

    [Theory]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    [InlineData("\"sealed\":\"A", "\"sealed\":\"B")]
    [InlineData("\"sealed\":\"", "\"sealed\":\"!")]
    [InlineData("\"envelope\":\"e", "\"envelope\":\"f")]
    public void AlteredNames_CountAsUnreadable(string from, string to)
    {
        AuditFile file = Bench.FileOf(File.ReadLines(s_golden).Select(line => line.Replace(from, to, StringComparison.Ordinal)));
        SearchResult found = Search(new(), file);
        Assert.Empty(found.Matches);
        Assert.NotEqual(0, found.Unreadable);
    }

    private SearchResult Search(AuditSearch search, params AuditFile[] files) =>
        (search with { Keys = _keys.WithoutCache() }).Run(files, int.MaxValue);
}
