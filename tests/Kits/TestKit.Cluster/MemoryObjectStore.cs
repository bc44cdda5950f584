using Etcd.Archive;

namespace Etcd.TestKit.Cluster;

/// <summary>An archive's store in memory.</summary>
public sealed class MemoryObjectStore : IObjectStore
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, byte[]> _objects = new(StringComparer.Ordinal);

    public string Url => "memory:///archive";

    /// <summary>Awaited before each request, with the name of its method and of its object. It may throw, or take long.</summary>
    public Func<string, string, CancellationToken, Task>? BeforeRequest { get; set; }

    public IReadOnlyList<string> Names => Locked(() => _objects.Keys.ToArray());

    /// <summary>For tests that damage objects. Null removes one.</summary>
    public byte[]? this[string name]
    {
        get => Locked(() => _objects.GetValueOrDefault(name));
        set => Locked(() => _objects.Remove(name) | (value is not null && _objects.TryAdd(name, value)));
    }

    public static ArchiveException Down() => new(ArchiveError.Unavailable, "the store is down", "start it");

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        await BeginAsync(nameof(CreateAsync), name, cancellationToken);
        return Locked(() => _objects.TryAdd(name, content.ToArray()));
    }

    public async Task<byte[]?> ReadAsync(string name, int mostBytes, CancellationToken cancellationToken)
    {
        await BeginAsync(nameof(ReadAsync), name, cancellationToken);
        return this[name] is { } content ? content[..Math.Min(mostBytes, content.Length)] : null;
    }

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        await BeginAsync(nameof(ListAsync), folder, cancellationToken);
        string prefix = folder.Length == 0 ? "" : folder + "/";
        IEnumerable<string> below = Names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal));
        return [.. below.Select(name => name[prefix.Length..].Split('/')[0]).Distinct().Order(StringComparer.Ordinal)];
    }

    public async Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        foreach (string name in names)
        {
            await BeginAsync(nameof(DeleteAsync), name, cancellationToken);
            this[name] = null;
        }
    }

    public void Dispose()
    {
    }

    private Task BeginAsync(string method, string name, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return BeforeRequest?.Invoke(method, name, cancellationToken) ?? Task.CompletedTask;
    }

    private T Locked<T>(Func<T> use)
    {
        lock (_lock)
            return use();
    }
}
