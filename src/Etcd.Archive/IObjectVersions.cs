namespace Etcd.Archive;

/// <summary>The deleted objects that a bucket with versioning keeps. Its methods fail like those of <see cref="IObjectStore"/>.</summary>
public interface IObjectVersions
{
    /// <summary>How to make the bucket remove them, in one line.</summary>
    string Fix { get; }

    /// <returns>False if the bucket is known to keep the archive's deleted objects without a limit.</returns>
    Task<bool> DoExpireAsync(CancellationToken cancellationToken);

    /// <summary>Looks at any depth, in the order of names, up to the first object that is not deleted.</summary>
    /// <returns>The name of the first deleted object that is still kept; null if there is none.</returns>
    Task<string?> FindFirstDeletedAsync(string folder, CancellationToken cancellationToken);
}
