namespace Etcd.Archive;

/// <summary>Where an archive is kept: a folder or a bucket. Thread-safe, and no method blocks its caller.</summary>
/// <remarks>Names are relative to the archive, with <c>/</c> between folders. An object is a few megabytes at most, appears whole or not at
/// all, and never changes. Each method ends within a time limit. It fails only by its token, or with an <see cref="ArchiveException"/> of
/// kind <see cref="ArchiveError.Unavailable"/>.</remarks>
public interface IObjectStore : IDisposable
{
    /// <summary>As the operator gave it, for messages. It holds no secret.</summary>
    string Url { get; }

    /// <summary>Null unless a delete may only hide an object here. Most stores show that in their responses.</summary>
    IObjectVersions? Versions => null;

    /// <summary>Of several callers with the same name, on any machines, at most one gets true. The object is durable then.</summary>
    /// <param name="content">After a failure the store may still be reading it, and the object may still appear.</param>
    /// <returns>False if the name is taken.</returns>
    Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <param name="mostBytes">Of a larger object, only the start is read.</param>
    /// <returns>Null if there is no such object.</returns>
    Task<byte[]?> ReadAsync(string name, int mostBytes, CancellationToken cancellationToken);

    /// <summary>The objects and folders directly in a folder: the last parts of their names, in ordinal order.</summary>
    /// <param name="folder">Without a slash at its end; empty for the archive itself. One that does not exist has nothing.</param>
    Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellationToken);

    /// <summary>Missing objects are skipped. Some stores go on listing a folder that has become empty.</summary>
    Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellationToken);
}
