using System.IO.Compression;
using System.Text;
using Etcd.Encryption;
using Etcd.Protocol.Kv;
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
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Tests.Encrypting;

/// <summary>Members that start plain and get a marker in everything that a client can write.</summary>
internal sealed class SecretCluster(
    int members = 3, bool archives = false, Func<MemberOptions, MemberOptions>? settings = null, ArchivingCluster? beside = null)
{
    private const string Marker = "SECRET";

    private int _secrets;

    public ArchivingCluster Cluster { get; } = new(members, beside: beside, settings: (_, options) =>
    {
        options = archives ? options : options with { Archive = new() };
        return settings?.Invoke(options) ?? options;
    });

    public MemoryKeySource Source { get; } = new();

    public IReadOnlyList<SimMember> Members => Cluster.Members;

    public static string[] FilesWithSecrets(SimMember member) => FileSearch.Find(member.Disk, "/data", Encoding.ASCII.GetBytes(Marker));

    /// <summary>Names and contents.</summary>
    public static string[] Fingerprint(SimMember member) =>
        [.. FileSearch.ReadAll(member.Disk, "/data").Select(static file => $"{file.Path} {Foundation.Crc32C.Compute(file.Content)}")];

    public IEnumerable<string> ObjectsWithSecrets() => Cluster.Bucket.Objects.Names.Where(name =>
    {
        byte[] content = Cluster.Bucket.Objects[name]!;
        int json = content.AsSpan().IndexOf((byte)'\n') + 1, payload = json + content.AsSpan(json).IndexOf((byte)'\n') + 1;
        using Stream readable = content.AsSpan().StartsWith("etcd-archive 1"u8)
            ? new ZstandardStream(new MemoryStream(content[payload..]), CompressionMode.Decompress)
            : new MemoryStream(content);
        using var text = new StreamReader(readable, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        return text.ReadToEnd().Contains(Marker, StringComparison.Ordinal);
    });

    /// <summary>A key and its value, a user, a role and a v2 key.</summary>
    public void WriteSecrets()
    {
        string name = $"{Marker}{++_secrets}";
        Propose(RequestKind.Put, new PutRequest { Key = KvCodec.Bytes(name), Value = KvCodec.Bytes($"{name} value") });
        Propose(RequestKind.AuthUserAdd, new AuthUserAddRequest { Name = name, Options = new() { NoPassword = true } });
        Propose(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = name });
        var v2 = new Request { Method = "PUT", Path = $"/1/{name}", Val = name };
        Assert.NotNull(Cluster.Call(Ready, member => member.ProposeV2Async(v2, default).AsTask()).Event);
    }

    public void AssertSecrets(SimMember machine)
    {
        Member member = machine.Running!;
        Assert.Null(member.Kv.Range(KvCodec.EncodeRange(Marker, Marker + "z", 0, serializable: true), out RangeReply? reply));
        using (reply)
        {
            IReadOnlyList<KeyValue> pairs = KvCodec.ReadRange(reply!);
            Assert.Equal(_secrets, pairs.Count(static pair => pair.Value.ToStringUtf8() == $"{pair.Key.ToStringUtf8()} value"));
        }
        Assert.Equal((_secrets, _secrets), (member.Auth.Current.Users.Count, member.Auth.Current.Roles.Count));
        Assert.All(Enumerable.Range(1, _secrets), i => Assert.Equal($"{Marker}{i}", member.V2.ValueOf($"/1/{Marker}{i}")));
    }

    /// <summary>Stops a member and starts it with these keys.</summary>
    public void Restart(SimMember member, params IKeySource[] sources)
    {
        member.Kill();
        (member.KeySources, member.IsWanted) = (() => sources, true);
        member.Boot(TimeSpan.FromMilliseconds(1));
        Cluster.Idle(4);
    }

    public void SwitchOn()
    {
        foreach (SimMember member in Members)
            Restart(member, Source);
        Cluster.Keys = new Keyring([Source]);
        WaitUntilDone();
    }

    public EncryptionStatus Rotate(SimMember member) => Cluster.Call(member, static running => running.RotateEncryptionKeyAsync(default));

    public void WaitUntilDone()
    {
        for (int left = 100; left > 0 && !Members.All(IsDone); left--)
            Cluster.Idle(0.25);
        Assert.All(Members, static member => Assert.True(IsDone(member), $"{member.Running?.Encryption} {member.BootFailure}"));
    }

    private SimMember Ready => Members.First(static member => member.Running is { IsReady: true });

    private static bool IsDone(SimMember member) => member.Running is { IsReady: true, Encryption.IsDone: true };

    private void Propose(RequestKind kind, IMessage request) =>
        Assert.Null(Cluster.Call(Ready, member => member.ProposeAsync(kind, request.ToByteArray(), Identity.None, default).AsTask()).Error);
}
