using Etcd.Protocol.Joining;

namespace Etcd.Restoring.Job;

/// <summary>What a <see cref="RestoreJob"/> has prepared.</summary>
/// <param name="Setup">The newest CAs, clients and settings of a managed cluster; null if the source has none.</param>
internal sealed record RestoreReport(
    ulong ClusterId, ulong MemberId, SourceData Data, ArchivedSetup? Setup, IReadOnlyList<string> Warnings);
