using Etcd.Archive;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit.Cluster;

namespace Etcd.Simulation.Archiving;

/// <summary>An archive's store on the virtual clock. A request takes effect on its way, also if its sender has died or is told that it
/// failed.</summary>
internal sealed class SimBucket(SimProcess service, SimRandom chance)
{
    private static readonly TimeSpan s_timeLimit = TimeSpan.FromSeconds(5);

    /// <summary>Responds at once and never fails; for checks.</summary>
    public MemoryObjectStore Objects { get; init; } = new();

    /// <summary>Of 10,000 requests, so many fail: half of them after their effect.</summary>
    public int FailuresPer10000 { get; set; }

    /// <summary>Of each direction.</summary>
    public TimeSpan LongestDelay { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Whether a machine's requests for an object or folder time out.</summary>
    public Func<int, string, bool> IsUnreachable { get; set; } = static (_, _) => false;

    /// <summary>Set for a bucket with versioning. It responds at once.</summary>
    public IObjectVersions? Versions { get; set; }

    /// <summary>Of all machines, so far.</summary>
    public long Requests { get; private set; }

    public IObjectStore For(int machine) => new Client(this, machine);

    private async Task<T> SendAsync<T>(int machine, string name, Func<Task<T>> request, CancellationToken cancellationToken)
    {
        Requests++;
        var response = new TaskCompletionSource<T>();
        bool fails = chance.Chance(FailuresPer10000), arrives = !fails || chance.Chance(5000);
        if (IsUnreachable(machine, name))
            service.After(s_timeLimit, "bucket times out", () => response.TrySetException(MemoryObjectStore.Down()));
        else
            service.After(Delay(), "bucket", Arrive);
        using CancellationTokenRegistration cancellation = cancellationToken.Register(() => response.TrySetCanceled(cancellationToken));
        return await response.Task;

        void Arrive()
        {
            T result = arrives ? request().GetAwaiter().GetResult() : default!;
            service.After(Delay(), "bucket responds", () =>
                _ = fails ? response.TrySetException(MemoryObjectStore.Down()) : response.TrySetResult(result));
        }
    }

    private TimeSpan Delay() => chance.Between(TimeSpan.FromMilliseconds(1), LongestDelay);

    private sealed class Client(SimBucket bucket, int machine) : IObjectStore
    {
        public string Url => bucket.Objects.Url;

        public IObjectVersions? Versions => bucket.Versions;

        public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            bucket.SendAsync(machine, name, () => bucket.Objects.CreateAsync(name, content, default), cancellationToken);

        public Task<byte[]?> ReadAsync(string name, int mostBytes, CancellationToken cancellationToken) =>
            bucket.SendAsync(machine, name, () => bucket.Objects.ReadAsync(name, mostBytes, default), cancellationToken);

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellationToken) =>
            bucket.SendAsync(machine, folder, () => bucket.Objects.ListAsync(folder, default), cancellationToken);

        public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellationToken) => bucket.SendAsync(
            machine, names[0],
            async () =>
            {
                await bucket.Objects.DeleteAsync(names, default);
                return true;
            },
            cancellationToken);

        public void Dispose()
        {
        }
    }
}
