using System.Text;
using Etcd.Foundation;
using Etcd.TestKit.Keys;

namespace Etcd.Encryption.Tests;

public sealed class KeyringTests
{
    private readonly DataKey _key = new Keyring([new MemoryKeySource()], new MemoryKeySource("recovery")).Create(default, default);

    [Theory]
    [InlineData("first")]
    [InlineData("recovery")]
    public void Open_WithEitherKey_AlsoBehindASealedSource(string name)
    {
        var keys = new Keyring([new MemoryKeySource("first") { IsSealed = true }, new MemoryKeySource("other"), new MemoryKeySource(name)]);
        Assert.Equal(_key.HashName("a"u8), keys.Open(_key.Header.Span, "file").HashName("a"u8));
    }

    [Fact]
    public void WhenNeeded_LooksForItsSources_OnlyToOpenAKey()
    {
        int searches = 0;
        Keyring Find()
        {
            searches++;
            return new Keyring([new MemoryKeySource()]);
        }

        using (Keyring unused = Keyring.WhenNeeded(Find))
            Assert.Null(unused.Current);
        Assert.Equal(0, searches);

        using Keyring keys = Keyring.WhenNeeded(Find);
        Assert.Equal(_key.Id, keys.Open(_key.Header.Span, "file").Id);
        Assert.Equal(1, searches);
    }

    [Fact]
    public void Open_WithoutTheKey_NamesTheKeysThatWouldDo()
    {
        KeyException missing = Assert.Throws<KeyException>(() => Keyring.None.Open(_key.Header.Span, "file"));
        KeyException wrong = Assert.Throws<KeyException>(() => new Keyring([new MemoryKeySource("other")]).Open(_key.Header.Span, "file"));
        Assert.Equal((KeyError.Missing, KeyError.Wrong), (missing.Error, wrong.Error));
        Assert.All([missing.Fix, wrong.Message], static text => Assert.Contains("first or recovery", text));
    }

    [Fact]
    public void Open_AnyByteOfTheEnvelopeChanged_IsDamageAndNotAWrongKey()
    {
        for (int i = 0; i < _key.Header.Length; i++)
        {
            byte[] header = _key.Header.ToArray();
            header[i] ^= 1;
            Assert.Throws<CorruptException>(() => new Keyring([new MemoryKeySource()]).Open(header, "file"));
        }
    }

    [Fact]
    public void Parse_NewerVersionWithOtherFields_SaysSo()
    {
        byte[] json = Encoding.ASCII.GetBytes("""{"version":2,"keys":7}""");
        byte[] header = [.. json, .. BitConverter.GetBytes(Crc32C.Compute(json))];
        KeyException newer = Assert.Throws<KeyException>(() => Envelope.Parse(header, "file"));
        Assert.Equal("file has version 2 of the encrypted format, and this program reads 1", newer.Message);
    }

    [Theory]
    [InlineData("first", "recovery", true)]
    [InlineData("first", null, false)]
    [InlineData("first", "other", false)]
    [InlineData("other", "recovery", false)]
    public void IsUpToDate_OnlyWithTheSameKeyAndRecoveryKey(string name, string? recovery, bool expected) => Assert.Equal(
        expected, new Keyring([new MemoryKeySource(name)], recovery is null ? null : new MemoryKeySource(recovery)).IsUpToDate(_key));
}
