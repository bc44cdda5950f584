using System.Security.Cryptography;
using System.Text;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.TestKit.Keys;

namespace Etcd.Archive.Tests;

/// <summary>Which objects count as a fence.</summary>
public sealed class FenceFormatTests
{
    private static readonly Fence s_fence = new(1, new TimelineName(1, "9f639896bab5f9e1", 0xabc), "f1", "d at https://10.0.1.1:2380");
    private static readonly string s_name = GoldenArchive.Names.Fence;

    private readonly GoldenArchive _archive = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("plain-fence", null)]
    [InlineData("encrypted-fence", "first")]
    public async Task GoldenFence_IsRead_AndIsNoDamage(string file, string? key)
    {
        Install(file);
        Assert.Equal(s_fence, await ReadAsync(key));
        Assert.Empty(await _archive.CheckAsync());
    }

    [Fact]
    public async Task GoldenBaseAndBeacon_AreRead()
    {
        Install("base");
        Assert.Equal(57, (await ArchiveObject.ReadAsync<BaseHeader>(_archive.Store, s_name, Token)).Header.EarlierEnds![1]);
        Assert.Equal([new Beacon(0xabc, 7)], Beacon.In(["alive-1-abc-7", "alive-2-abc-8", "alive-1-x-1", "timeline-0001"]));
    }

    [Fact]
    public async Task Fence_PlainOrWithAnotherKey_DoesNotCount()
    {
        await StoreAsync(s_fence, key: null);
        await AssertInvalidAsync("is not encrypted");
        await StoreAsync(s_fence, "another");
        await Assert.ThrowsAsync<KeyException>(() => ReadAsync("first"));
    }

    [Fact]
    public async Task Object_WithTheKeyButMovedHere_DoesNotCount()
    {
        await StoreAsync(s_fence with { Timeline = s_fence.Timeline with { Id = "another" } }, "first");
        await AssertInvalidAsync("belongs to another archive");
        await StoreAsync(new SetupHeader(s_fence.Timeline, 1, 1), "first");
        await AssertInvalidAsync("is another kind of object");
    }

    /// <summary>With another id, a fence that was lifted would count again.</summary>
    [Fact]
    public async Task Fence_HeaderChangedAndHashedAgain_DoesNotCount()
    {
        Install("encrypted-fence");
        _archive.Replace(s_name, "\"f1\"", "\"f2\"");
        string[] lines = Encoding.Latin1.GetString(_archive.Store[s_name]!).Split('\n'), words = lines[0].Split(' ');
        byte[] hashed = Encoding.Latin1.GetBytes($"{words[3]} {words[4]}\n{lines[1]}\n");
        _archive.Replace(s_name, words[2], Convert.ToHexStringLower(SHA256.HashData(hashed)));
        await AssertInvalidAsync("cannot be unpacked");
    }

    private void Install(string file) => _archive.Store[s_name] = File.ReadAllBytes(Path.Combine(GoldenArchive.Folder, "forks", file));

    private async Task StoreAsync<T>(T header, string? key)
        where T : IHeader<T>
    {
        _archive.Store[s_name] = null;
        var objects = new ObjectWriter(_archive.Store);
        await objects.CreateAsync(s_name, header, default, key is null ? null : MemoryKeySource.NewKeyring(key).Current, Token);
    }

    private Task<Fence?> ReadAsync(string? key) => Fences.ReadAsync(
        new TimelineReader(_archive.Store, 1), [s_fence.Timeline], key is null ? Keyring.None : MemoryKeySource.NewKeyring(key), Token);

    private async Task AssertInvalidAsync(string cause) =>
        Assert.Contains(cause, (await Assert.ThrowsAsync<ArchiveException>(() => ReadAsync("first"))).Message, StringComparison.Ordinal);
}
