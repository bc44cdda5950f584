using System.Security.Cryptography;
using System.Text;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Archive.Writing;
using Etcd.Encryption;
using Etcd.TestKit.Cluster;

namespace Fuzz.Targets;

/// <summary>An archive of which one object is replaced. The input's first byte chooses the object, and whether its hashes are made
/// right again, as anybody can who may write to the store.</summary>
internal sealed class ArchiveTarget : FuzzTarget
{
    private const int Rehash = 0x80;

    private readonly MemoryObjectStore _store = new();

    public ArchiveTarget()
    {
        WriteAsync().GetAwaiter().GetResult();
        Samples = [.. _store.Names
            .SelectMany((name, i) => new byte[][] { [(byte)i, .. _store[name]!], [(byte)(i | Rehash), .. _store[name]!] })];
    }

    public override IReadOnlyList<byte[]> Samples { get; }

    public override bool Accepts(byte[] input)
    {
        if (input.Length == 0)
            return false;
        string name = _store.Names[(input[0] & ~Rehash) % _store.Names.Count];
        byte[] sound = _store[name]!;
        _store[name] = input[0] >= Rehash ? WithRightHashes(input[1..]) : input[1..];
        try
        {
            return ReadAsync().GetAwaiter().GetResult();
        }
        catch (Exception rejection) when (rejection is ArchiveException or KeyException)
        {
            return false;
        }
        finally
        {
            _store[name] = sound;
        }
    }

    private static byte[] WithRightHashes(byte[] content)
    {
        if (Encoding.Latin1.GetString(content).Split('\n', 3) is not [var first, var json, var payload]
            || first.Split(' ') is not [_, _, _, _, _] words)
        {
            return content;
        }
        string hashed = $"{Hash(payload)} {words[4]}\n{json}\n";
        return Encoding.Latin1.GetBytes($"{words[0]} {words[1]} {Hash(hashed)} {hashed}{payload}");

        static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.Latin1.GetBytes(text)));
    }

    private async Task<bool> ReadAsync()
    {
        IReadOnlyList<Timeline> timelines = await Timeline.ReadAllAsync(_store, default);
        bool isSound = true;
        foreach (Timeline timeline in timelines)
        {
            isSound &= (await new ArchiveCheck(timeline, progress: null).RunAsync(default)).Count == 0;
            _ = (await new Inventory(TimeSpan.Zero).LookAsync(timeline, default)).Spans;
        }
        foreach (RecoveryTarget target in new RecoveryTarget[] { new(), new() { Revision = 2 }, new() { Time = MarkAt(2).Time } })
            await new RecoveryPlanner(_store, timelines).PlanAsync(target, default);
        return isSound;
    }

    private static Mark MarkAt(int index) =>
        new((ulong)index, index, DateTimeOffset.UnixEpoch.AddSeconds(index), DateTimeOffset.UnixEpoch.AddSeconds(index - 1));

    private async Task WriteAsync()
    {
        const int EmptyEntryBytes = 13;
        var writer = new ObjectWriter(_store);
        var names = new ObjectNames(1);
        (Hashed<SegmentHeader> head, _) =
            await writer.CreateAsync(names.Segment(1), SegmentChain.Begin(1, 1, 1, MarkAt(1), ""), default, default);
        var header = new BaseHeader
        {
            Name = ObjectNames.NewBase(MarkAt(1), 1),
            Mark = MarkAt(1),
            Anchor = head.Header,
            AnchorHash = head.Hash,
            DatabaseBytes = 100,
            V2Bytes = 0,
            StateBytes = 0,
            MinimumLeaseSeconds = 1,
            MaxLearners = 1,
        };
        var copy = new BaseWriter(writer, header, partBytes: 60);
        await copy.AppendAsync(new byte[100], default);
        await copy.CompleteAsync(default);
        for (int index = 2; index <= 4; index++)
        {
            SegmentHeader next = SegmentChain.Continue(head, 1, (ulong)index, "", EmptyEntryBytes, MarkAt(index));
            (head, _) = await writer.CreateAsync(names.Segment(index), next, new byte[EmptyEntryBytes], default);
        }
        var proof = new Proof
        {
            Mark = MarkAt(3),
            MemberId = 1,
            Base = header.Name,
            AgeMilliseconds = 0,
            TookMilliseconds = 1,
            Failure = "",
            LastPassed = null,
            Holes = [new Hole(3, MarkAt(2))],
        };
        await writer.CreateAsync(names.Proof(3), proof, default, default);
    }
}
