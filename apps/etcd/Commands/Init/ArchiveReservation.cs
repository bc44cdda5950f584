using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Init;

/// <summary>The object in an archive that tells a second <c>etcd init --from</c> where the first has restored the cluster.</summary>
/// <remarks>It counts until somebody writes to the archive. The archive's safety does not rest on it, but on the claim.</remarks>
internal sealed class ArchiveReservation(Timeline newest, Action<string> warn)
{
    private readonly IObjectStore _store = newest.Reader.Store;
    private readonly string _name = newest.Reader.Names.Reservation(newest.Head.Sequence);
    private bool _isCreated;

    /// <exception cref="BootException">Another restore was first.</exception>
    public async Task TakeAsync(Reservation own, CancellationToken cancellationToken)
    {
        try
        {
            var objects = new ObjectWriter(_store);
            _isCreated = (await objects.CreateAsync(_name, own, payload: default, cancellationToken)).IsCreated;
        }
        catch (ArchiveException failure)
        {
            // A store that is full or read-only must not keep the cluster from coming back.
            warn($"cannot note this restore in the archive, so a second one would not learn of it: {failure.Message}");
        }
        if (!_isCreated && await ArchiveObject.ReadHeaderAsync<Reservation>(_store, _name, cancellationToken) is { Header: var first }
            && first != own)
        {
            throw new BootException(
                $"the cluster has already been restored on {first.Machine}, as {first.Name} at {first.PeerUrl}",
                "start that member, and add this machine with `etcdctl member invite NAME` there; if it will never run, add --force");
        }
    }

    /// <summary>Deletes the reservation of a restore that has failed, so that another machine can try.</summary>
    public async Task ReleaseAsync()
    {
        try
        {
            if (_isCreated)
                await _store.DeleteAsync([_name], CancellationToken.None);
        }
        catch (ArchiveException failure)
        {
            warn($"this failed restore stays noted in the archive, so a restore on another machine needs --force: {failure.Message}");
        }
    }
}
