namespace Etcd.Archive;

/// <summary>The deleted objects that a bucket with versioning keeps. Its methods fail like those of <see cref="IObjectStore"/>.</summary>
public interface IObjectVersions
{
    /// <summary>How to make the bucket remove them, in one line.</summary>
    string Fix { get; }

    /// <summary>As <see cref="Fix"/>, with a rule under which an object that was deleted too early can be brought back.</summary>
    /// <param name="lifetime">The age up to which the archive needs an object.</param>
    string FixFor(TimeSpan lifetime) => Fix;

    /// <returns>False if the bucket is known to keep the archive's deleted objects without a limit.</returns>
    Task<bool> DoExpireAsync(CancellationToken cancellationToken);

    /// <summary>Looks at any depth, in the order of names, up to the first object that is not deleted.</summary>
    /// <returns>The name of the first deleted object that is still kept; null if there is none.</returns>
    Task<string?> FindFirstDeletedAsync(string folder, CancellationToken cancellationToken);
}
