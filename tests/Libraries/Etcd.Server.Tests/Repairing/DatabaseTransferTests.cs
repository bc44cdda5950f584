using System.Text;
using Etcd.Protocol.Raft;
using Etcd.Server.Repairing;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Repairing;

/// <summary>The stream of a repair (docs/formats/peer.md#repair).</summary>
public sealed class DatabaseTransferTests
{
    private const string Document = """{"v2":"document"}""", Database = "the bytes of a database";

    private static readonly TransferHead s_head = new(
        new SnapshotMetadata(new ConfState { Voters = [1, 2, 3], Learners = [4] }, Index: 1000, Term: 7),
        Revision: 900, Document.Length, Database.Length);

    private readonly byte[] _golden = File.ReadAllBytes(Path.Combine(Golden.Root, "repair-stream-v1.bin"));

    [Fact]
    public async Task Write_AState_GivesTheGoldenStream()
    {
        using var stream = new MemoryStream();
        using DatabaseTransfer transfer = On(stream);
        await transfer.WriteHeadAsync(s_head);
        await transfer.WriteAsync(Encoding.ASCII.GetBytes(Document));
        await transfer.WriteAsync(Encoding.ASCII.GetBytes(Database));
        await transfer.WriteEndAsync();
        Assert.Equal(Convert.ToHexString(_golden), Convert.ToHexString(stream.ToArray()));
    }

    [Fact]
    public async Task Read_GoldenStream_GivesTheState() => Assert.Equal((s_head, Document + Database), await ReadAsync(_golden));

    [Fact]
    public async Task Read_AnotherVersion_IsRejected()
    {
        _golden[sizeof(long) - 1] = 2;
        IOException failure = await Assert.ThrowsAsync<IOException>(() => ReadAsync(_golden));
        Assert.Equal("the response is not a database of a known version", failure.Message);
    }

    [Fact]
    public async Task Read_AnyByteIsChanged_IsRejected()
    {
        for (int i = 0; i < _golden.Length; i++)
        {
            byte[] changed = [.. _golden];
            changed[i] ^= 1;
            await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(changed));
        }
    }

    [Fact]
    public async Task Read_StreamEndsAnywhere_IsRejected()
    {
        for (int length = 0; length < _golden.Length; length++)
            await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(_golden[..length]));
    }

    private static DatabaseTransfer On(Stream stream) => new(stream, TimeProvider.System, TestContext.Current.CancellationToken);

    private static async Task<(TransferHead Head, string Content)> ReadAsync(byte[] bytes)
    {
        using var stream = new MemoryStream(bytes);
        using DatabaseTransfer transfer = On(stream);
        TransferHead head = await transfer.ReadHeadAsync();
        byte[] content = new byte[Document.Length + Database.Length];
        await transfer.ReadAsync(content);
        await transfer.ReadEndAsync();
        return (head, Encoding.ASCII.GetString(content));
    }
}
