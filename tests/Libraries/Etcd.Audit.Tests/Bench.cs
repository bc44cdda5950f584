using System.Text;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Audit.Records;
using Etcd.Audit.Writing;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Audit.Tests;

/// <summary>An audit log whose thread, timers and disk do only what the test tells them.</summary>
internal sealed class Bench : IDisposable
{
    public const string LogPath = "/log/audit.log";

    private readonly ManualTimerClock _clock = new();

    public Bench()
    {
        _clock.SetUtcNow(new DateTimeOffset(2026, 12, 26, 14, 5, 0, TimeSpan.Zero));
        Disk.CreateDirectory("/data");
    }

    public ManualLoop Loop { get; } = new();

    public CrashDisk Disk { get; set; } = new(1);

    public AuditOptions Options { get; } = new() { Path = LogPath };

    public AuditedMember Member { get; set; } = new("m1", 1, 2, "/data/audit", CommittedIndex: 0, QueueBytes: 1 << 20);

    public AuditLog Log { get; private set; } = null!;

    public ulong Index { get; set; }

    public Requester Caller { get; set; }

    public AuditFile[] Files =>
        [.. Disk.List("/log").Select(name => new AuditFile(name, () => new MemoryStream(Disk.ReadAllBytes($"/log/{name}"))))];

    public AuditLine[] Lines =>
        [.. Files.SelectMany(static file => file.Read()).Select(static each => each.Line).OfType<AuditLine>()
            .OrderBy(static line => line.Sequence)];

    public static AuditFile FileOf(IEnumerable<string> lines) =>
        new("f", () => new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(lines.Select(static line => line + "\n")))));

    public Bench Start()
    {
        Member = Member with { CommittedIndex = Index };
        Log = AuditLog.Open(Disk, Options, Member, Loop, _clock, Logger.None);
        Step();
        return this;
    }

    public void Put(string key) => Add(Verbs.Put, subject => subject.Add(KeyUse.Put, Encoding.UTF8.GetBytes(key)));

    public void Add(Verb verb, Action<Subject> describe)
    {
        var subject = new Subject();
        subject.Begin(Log.MaxSubjectBytes);
        describe(subject);
        subject.EndDeleted();
        var happened = new AuditEvent { UtcTicks = _clock.GetUtcNow().UtcTicks, Verb = verb, Index = ++Index, Result = StatusCode.Ok };
        happened.Requester = Caller;
        Log.Add(ref happened, subject);
        Log.Advance(Index);
    }

    public void Reject(string address)
    {
        var subject = new Subject();
        subject.Begin(Log.MaxSubjectBytes);
        subject.Add(KeyUse.Put, new byte[Subject.MaxKeyBytes]);
        var happened = new AuditEvent
        {
            UtcTicks = _clock.GetUtcNow().UtcTicks,
            Verb = Verbs.Put,
            Requester = new() { Address = address, Via = "grpc" },
            Result = StatusCode.PermissionDenied,
            IsRejected = true,
        };
        Log.Add(ref happened, subject);
    }

    public Task<bool> AnnounceAsync()
    {
        var happened = new AuditEvent { Verb = Verbs.Put, Stage = Stage.Received };
        return Log.AddDurablyAsync(ref happened, new Subject());
    }

    public void Step(int afterSeconds = 0)
    {
        _clock.Advance(TimeSpan.FromSeconds(afterSeconds));
        Loop.Run();
    }

    public void Tick() => _clock.Fire();

    public Verification Verify() => ChainVerifier.Verify(Files, [], []);

    public void Dispose()
    {
        Log?.Dispose();
        Loop.Dispose();
    }
}
