using System.Buffers.Binary;
using Etcd.Foundation.Files;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Disks;

namespace Etcd.Simulation.Disks;

/// <summary>What a power cut leaves of a member's disk.</summary>
internal static class PowerCut
{
    /// <summary>Copying a segment of the usual size would take most of a run's time.</summary>
    private const int MostTornBytes = 1 << 20;

    public static CrashDisk Of(CrashDisk disk, string logDirectory, SimRandom chance)
    {
        int seed = (int)chance.Next();
        CrashDisk after = disk.AfterPowerCut(seed, UnsyncedFates.All, FatesOf);
        if (seed % 2 == 0 && after.DirectoryExists(logDirectory)
            && after.List(logDirectory).LastOrDefault(static name => Path.GetExtension(name) == ".wal") is { } newest)
        {
            TearBetweenRecords(disk, after, Path.Combine(logDirectory, newest), new SimRandom((ulong)seed));
        }
        return after;
    }

    /// <summary>Sectors of the log are there or not. Noise in its tail cannot be told from damage to what was acknowledged: there the
    /// member refuses to start, as etcd does, and no cluster of one would survive that. Noise in an audit log may hit signed lines,
    /// which verification must report.</summary>
    private static UnsyncedFates FatesOf(string path) =>
        Path.GetExtension(path) is ".wal" or ".log" ? UnsyncedFates.Dropped | UnsyncedFates.Kept : UnsyncedFates.All;

    /// <summary>Loses the last few unsynced records. A sector may end between any two, but seldom does between two small ones.</summary>
    private static void TearBetweenRecords(CrashDisk disk, CrashDisk after, string segment, SimRandom chance)
    {
        using (IFile file = after.OpenFile(segment, FileOpenMode.Read))
        {
            if (file.Length > MostTornBytes)
                return;
        }
        CrashDisk synced = disk.AfterPowerCut(0, UnsyncedFates.Dropped), written = disk.AfterPowerCut(0, UnsyncedFates.Kept);
        if (!synced.FileExists(segment) || !written.FileExists(segment))
            return;
        byte[] bytes = written.ReadAllBytes(segment);
        int durable = bytes.AsSpan().CommonPrefixLength(synced.ReadAllBytes(segment));
        if (RecordOffsets(bytes).Where(offset => offset >= durable).ToArray() is not [_, _, ..] unsynced)
            return;
        bytes.AsSpan(unsynced[^chance.Magnitude(1, unsynced.Length - 1)]).Clear();
        after.Install(segment, bytes);
    }

    /// <summary>A record has eight bytes with its length, and is padded to a multiple of eight (docs/formats/disk.md).</summary>
    private static IEnumerable<int> RecordOffsets(byte[] segment)
    {
        long offset = 0;
        while (offset + 8 <= segment.Length && BinaryPrimitives.ReadUInt32LittleEndian(segment.AsSpan((int)offset)) is > 0 and var length)
        {
            yield return (int)offset;
            offset += 8 + ((length + 7L) & ~7);
        }
    }
}
