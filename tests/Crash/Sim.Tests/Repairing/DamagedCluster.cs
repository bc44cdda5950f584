using System.Text;
using Etcd.Foundation.Files;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Tests.Archiving;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;
using Etcd.TestKit.Keys;
using Google.Protobuf;

namespace Etcd.Simulation.Tests.Repairing;

/// <summary>Members with the keys a to j, whose values a test can damage on the disk. No two values share a block.</summary>
internal sealed class DamagedCluster
{
    public const byte OneBit = 0x08, ManyBits = 0x5F;

    public DamagedCluster(int members = 3, Func<MemberOptions, MemberOptions>? settings = null)
    {
        Cluster = new ArchivingCluster(members, (_, options) =>
        {
            options = options with { Archive = new(), MaxRequestBytes = 8 << 10, ScrubInterval = TimeSpan.FromSeconds(1) };
            options.Backend.BatchInterval = TimeSpan.FromMilliseconds(100); // The values must be in the file before they are damaged.
            return settings?.Invoke(options) ?? options;
        });
        foreach (string key in Keys)
            Assert.Null(Propose(RequestKind.Put, Put(key)).Error);
        Cluster.Idle(1);
    }

    public static IReadOnlyList<string> Keys { get; } = [.. "abcdefghij".Select(static letter => letter.ToString())];

    public ArchivingCluster Cluster { get; }

    public IReadOnlyList<SimMember> Members => Cluster.Members;

    public SimMember Leader => Members.First(static machine => machine.Running is { } member && member.LeaderId == member.MemberId);

    public SimMember Follower => Members.First(machine => machine != Leader);

    public static PutRequest Put(string key) => new() { Key = KvCodec.Bytes(key), Value = KvCodec.Bytes(ValueOf(key)) };

    public static string ValueOf(string key) => $"{new string('.', 600)}VALUE-{key}{new string('.', 600)}";

    public static bool WasRepaired(SimMember machine) => machine.Disk.FileExists(machine.Options.DamagedDatabasePath);

    /// <summary>Changes bits in the middle of a value.</summary>
    public static void Damage(SimMember machine, string key, byte bits = ManyBits)
    {
        machine.HasDamage = true;
        byte[] content = FileSearch.Read(machine.Disk, machine.Options.DatabasePath), value = Encoding.ASCII.GetBytes($"VALUE-{key}");
        int[] places = [.. Enumerable.Range(0, content.Length).Where(at => content.AsSpan(at).StartsWith(value))];
        Assert.NotEmpty(places);
        foreach (int at in places)
            Overwrite(machine, machine.Options.DatabasePath, at, (byte)(value[0] ^ bits));
    }

    /// <summary>Changes the last bytes of every page but the two meta pages. It works on an encrypted file too.</summary>
    public static void DamageEveryPage(SimMember machine)
    {
        machine.HasDamage = true;
        int pages = FileSearch.Read(machine.Disk, machine.Options.DatabasePath).Length / Environment.SystemPageSize;
        for (int page = 2; page < pages; page++)
            Overwrite(machine, machine.Options.DatabasePath, ((page + 1L) * Environment.SystemPageSize) - 2, ManyBits, ManyBits);
    }

    public static void Overwrite(SimMember machine, string path, long at, params byte[] bytes)
    {
        using IFile file = machine.Disk.OpenFile(path, FileOpenMode.ReadWrite);
        file.Write(at, bytes);
        file.SyncData();
    }

    /// <returns>The keys that it serves. Fails the test at a wrong value.</returns>
    public static string Served(SimMember machine) => string.Concat(Keys.Where(key =>
    {
        try
        {
            Assert.Null(machine.Running!.Kv.Range(KvCodec.EncodeRange(key, null, 0, serializable: true), out RangeReply? reply));
            using (reply)
                Assert.Equal(ValueOf(key), Assert.Single(KvCodec.ReadRange(reply!)).Value.ToStringUtf8());
            return true;
        }
        catch (Exception damage) when (damage is Foundation.CorruptException || (damage as EtcdException)?.Error == EtcdError.RecordDamaged)
        {
            return false;
        }
    }));

    public ApplyResult Propose(RequestKind kind, IMessage request) =>
        Cluster.Call(Leader, member => member.ProposeAsync(kind, request.ToByteArray(), Identity.None, default).AsTask());

    public void Restart(SimMember machine, double seconds = 5)
    {
        machine.Kill();
        machine.Boot(TimeSpan.FromMilliseconds(1));
        Cluster.Idle(seconds);
    }

    public void AssertAllSound() => Assert.All(Members, static machine =>
    {
        Assert.True(machine.Running is { IsReady: true, Damage.IsDamaged: false }, $"{machine.Name}: {machine.BootFailure}");
        Assert.Equal("abcdefghij", Served(machine));
    });
}
