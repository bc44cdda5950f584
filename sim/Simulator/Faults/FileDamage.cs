using Etcd.Foundation.Files;
using Etcd.Server.Boot;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Faults;

/// <summary>A file of one member is damaged, while it runs or while it is off. Its database must be repaired; if it has lost its log, the
/// operator replaces it.</summary>
internal sealed class FileDamage(World world, SimMember target, FaultKind kind, SimRandom chance)
{
    private const int PageBytes = 4096;

    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(300);

    private long _passesNeeded;
    private SimCall[]? _olderCalls;

    /// <returns>False if the cluster could not be expected to survive it now.</returns>
    public bool TryBegin()
    {
        if (!world.CanLoseADisk(target))
            return false;
        using IDisposable quiet = target.Drive.HoldFaults();
        string path = Choose();
        bool isLog = Path.GetExtension(path) == ".wal";
        // The other files are read only at a start, and an open file is not lost with its name.
        if (path != target.Options.DatabasePath || kind == FaultKind.LostFile || chance.Chance(3000))
        {
            target.Kill();
            target.Boot(TimeSpan.FromMilliseconds(100));
        }
        world.Note(world.NewClientProcess("damage"), $"{target.Name}: {kind} in {path}");
        DiskChecker disk = target.Witness!.Disk;
        bool isTail = isLog && path == List(target.Options.LogDirectory, ".wal")[^1];
        if (isLog)
        {
            SyncNewestSegment();
            disk.RememberLog();
        }
        target.HasDamage = true;
        if (!isTail)
            Spoil(path);
        else if (new TailDamage(target.Disk, path, chance).Spoil(kind))
            disk.ForgetLog();
        _passesNeeded = (target.Running?.Damage.ScrubPasses ?? 0) + 2;
        world.At(world.Scheduler.Now + s_look, "look after the damaged member", LookAfter);
        return true;
    }

    private string[] List(string folder, string extension) =>
        [.. target.Disk.List(folder).Where(name => Path.GetExtension(name) == extension).Select(name => Path.Combine(folder, name))];

    private string Choose()
    {
        // A log that has lost its newest segment may look like one that never had it (docs/recover/damage.md#limits).
        string[] others = chance.Below(10) switch
        {
            0 => List(target.Options.LogDirectory, ".wal")[..^(kind == FaultKind.LostFile ? 1 : 0)],
            3 or 4 or 5 when kind != FaultKind.LostFile => List(target.Options.LogDirectory, ".wal")[^1..],
            1 => List(target.Options.SnapDirectory, ".snap"),
            2 => [.. new[] { target.Options.ChecksumPath }.Where(target.Disk.FileExists)],
            _ => [],
        };
        return others.Length > 0 ? chance.Pick(others) : target.Options.DatabasePath;
    }

    private void SyncNewestSegment()
    {
        using IFile file = target.Disk.OpenFile(List(target.Options.LogDirectory, ".wal")[^1], FileOpenMode.ReadWrite);
        file.SyncData();
    }

    private void Spoil(string path)
    {
        if (kind == FaultKind.LostFile)
        {
            target.Disk.DeleteFile(path);
            target.Disk.SyncDirectory(Path.GetDirectoryName(path)!);
            return;
        }
        using IFile file = target.Disk.OpenFile(path, FileOpenMode.ReadWrite);
        byte[] content = new byte[file.Length];
        file.Read(0, content);
        int used = content.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        if (used <= 0)
            return;
        int[] written = [.. Enumerable.Range(0, used).Where(offset => content[offset] != 0).DefaultIfEmpty()];
        int at = chance.Pick(written), page = at - (at % PageBytes), bytes = Math.Min(PageBytes, content.Length - page);
        if (kind == FaultKind.FlippedBit)
            file.Write(at, [(byte)(content[at] ^ (1 << chance.Below(8)))]);
        else if (kind == FaultKind.ZeroedPage)
            file.Write(page, new byte[bytes]);
        else
            file.Write(page, Older(content, page, bytes));
        file.SyncData();
    }

    /// <summary>What a lost write leaves in a database: a sound page with the right number and other content.</summary>
    private byte[] Older(byte[] content, int page, int bytes)
    {
        byte[] other = new byte[bytes];
        int from = chance.Below(Math.Max(content.Length / PageBytes, 1)) * PageBytes;
        content.AsSpan(from, Math.Min(bytes, content.Length - from)).CopyTo(other);
        content.AsSpan(page, Math.Min(sizeof(ulong), bytes)).CopyTo(other);
        return other;
    }

    /// <summary>A slow reader keeps pages that the database has freed since, and that the scrubber skips.</summary>
    private bool HasOlderCalls() => target.Ports!.OpenCalls.Overlaps(_olderCalls ??= [.. target.Ports.OpenCalls]);

    private void Clean()
    {
        target.HasDamage = false;
        using IDisposable quiet = target.Drive.HoldFaults();
        target.Disk.DeleteFile(target.Options.DamagedDatabasePath);
        target.Disk.SyncDirectory(target.Options.MemberDirectory);
    }

    private void LookAfter()
    {
        if (target is { Running: null, BootFailure: LostLogException })
        {
            (target.HasWrongData, target.HasDamage) = (true, false);
            target.IsWanted &= !world.LoadIsOver;
            world.Replacer.Replace(target);
            return;
        }
        _passesNeeded = target.Running is null ? 2 : _passesNeeded;
        if (target.Running is { IsReady: true, Damage: { IsDamaged: false } status } && status.ScrubPasses >= _passesNeeded
            && !HasOlderCalls())
            Clean();
        else if (target.IsWanted)
            world.At(world.Scheduler.Now + s_look, "look after the damaged member", LookAfter);
    }
}
