using Etcd.Protocol.Joining;

namespace Etcd.Restoring.Job;

/// <summary>Reads one kind of <see cref="RestoreSource"/> for one restore.</summary>
internal interface ISourceReader
{
    /// <summary>Finds the source and checks it as far as is possible without writing anything.</summary>
    /// <returns>The set-up of a managed cluster; null if the source has none.</returns>
    Task<ArchivedSetup?> OpenAsync(CancellationToken cancellationToken);

    /// <summary>Puts the source's database into the draft.</summary>
    Task<SourceData> ReadAsync(Draft draft, CancellationToken cancellationToken);
}
