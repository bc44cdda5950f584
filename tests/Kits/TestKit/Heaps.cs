using Etcd.Foundation.Memory;

namespace Etcd.TestKit;

/// <summary>Heaps in which one use of memory has a given limit, and ways to leave little of a large one.</summary>
public static class Heaps
{
    public static long WithState(long bytes) => 2 * bytes;

    public static long WithSessions(long bytes) => 3 * bytes;

    public static long WithBacklog(long bytes) => 4 * bytes;

    /// <summary>For the events that wait for watchers.</summary>
    public static long WithEvents(long bytes) => bytes == long.MaxValue ? MemoryAccountant.Unlimited : WithBacklog(4 * bytes);

    /// <summary>So much for the events that wait. Watches do not run short.</summary>
    public static MemoryAccountant ForEvents(long bytes)
    {
        var memory = new MemoryAccountant(WithEvents(bytes));
        memory.Charge(MemoryUse.Sessions, int.MinValue);
        return memory;
    }

    /// <summary>One request can reserve so much. Sessions and backlog do not run short.</summary>
    public static MemoryAccountant WithWork(long bytes)
    {
        var memory = new MemoryAccountant((long)(bytes * 24 / 10.5));
        memory.Charge(MemoryUse.Sessions, int.MinValue);
        memory.Charge(MemoryUse.Backlog, int.MinValue);
        return memory;
    }

    /// <summary>Takes the memory of large requests, but for so many bytes.</summary>
    public static async Task<WorkReservation> LeaveLargeWorkAsync(this MemoryAccountant memory, long bytes)
    {
        var others = new WorkReservation(memory);
        await others.GrowAsync((memory.HeapBytes / 6) - bytes, isLarge: true, CancellationToken.None);
        return others;
    }

    /// <summary>Takes the memory of sessions, so that only so many bytes more of this kind fit.</summary>
    public static MemoryAccountant LeaveSessions(this MemoryAccountant memory, SessionKind kind, long bytes)
    {
        memory.Charge(MemoryUse.Sessions, (memory.LimitOf(MemoryUse.Sessions) / 8 * (int)kind) - bytes - memory.BytesOf(MemoryUse.Sessions));
        return memory;
    }

    /// <summary>Takes so much of the backlog that responses are sent in small parts.</summary>
    public static MemoryAccountant WithoutBacklogRoom(this MemoryAccountant memory)
    {
        memory.Charge(MemoryUse.Backlog, memory.LimitOf(MemoryUse.Backlog) / 8 * 5);
        return memory;
    }

    /// <summary>Lets seconds pass for the accountant, a hundred in a real one, until the task has ended.</summary>
    public static async Task<T> TickUntilAsync<T>(this MemoryAccountant memory, Task<T> task)
    {
        for (int i = 0; i < 6000 && await Task.WhenAny(task, Task.Delay(10)) != task; i++)
        {
            // Only while somebody waits: a client that has just got its memory must not look stalled.
            if (memory.SmallQueue.Count + memory.LargeQueue.Count > 0)
                memory.Tick();
        }
        return await task.WaitAsync(TimeSpan.Zero);
    }
}
