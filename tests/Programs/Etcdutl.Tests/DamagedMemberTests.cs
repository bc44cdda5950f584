using System.Text.RegularExpressions;
using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.TestKit;

namespace Etcdutl.Tests;

/// <summary>A stopped member whose database does not match its checksums.</summary>
public sealed class DamagedMemberTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("defrag --data-dir DATA")]
    [InlineData("migrate --data-dir DATA --target-version 3.5 --force")]
    [InlineData("backup --with-v3 --data-dir DATA --backup-dir NEW")]
    [InlineData("snapshot restore DATA/member/snap/db --skip-hash-check --data-dir NEW")]
    public async Task Tool_DoesNotPassTheDamageOn_UnlessTheChecksumsAreDeleted(string command)
    {
        string data = Golden.Unpack("v35-mixed", _folder.Path);
        string path = Path.Combine(data, "member/snap/db"), checksums = Path.Combine(data, "member", "checksums");
        long place;
        using (BoltDatabase database = BoltDatabase.Open(RealFileSystem.Instance, path, new BoltOptions { ChecksumPath = checksums }))
        {
            using (BoltWriteTransaction write = database.BeginWrite())
                write.Commit();
            using BoltReadTransaction read = database.BeginRead();
            BoltCursor records = read.Bucket("key"u8).Cursor();
            Assert.True(records.First());
            place = records.Place.Offset + 2; // The first letter of its key.
        }
        byte[] damaged = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        damaged[place] ^= 1;
        await File.WriteAllBytesAsync(path, damaged, TestContext.Current.CancellationToken);
        string[] Words(string target) => [.. command.Split(' ').Select(word =>
            word == "NEW" ? _folder.Combine(target) : word.Replace("DATA", data, StringComparison.Ordinal))];

        ToolResult rejected = await Tool.RunAsync(Words("first"));
        Assert.NotEqual(0, rejected.ExitCode);
        Assert.Matches($"(?s)does not match its checksum.*rm {Regex.Escape(checksums)}", rejected.Error);

        File.Delete(checksums);
        (await Tool.RunAsync(Words("second"))).Succeeded();
    }

    public void Dispose() => _folder.Dispose();
}
