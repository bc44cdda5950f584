using Etcd.Client;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;

namespace Etcdctl.Commands.Archive;

/// <summary>A revision that a member replays from its archive.</summary>
/// <param name="showProgress">Called while the member replays.</param>
internal sealed class MemberPast(
    MaintenanceClient member, PastRequest wanted, string description, Action<SearchProgress> showProgress,
    CancellationToken cancellationToken) : IPast
{
    /// <summary>Up to this size the keys are kept, so that reading them again needs no second replay.</summary>
    private const long MostKeptBytes = 64 << 20;

    private List<PastResponse>? _kept;
    private IAsyncEnumerator<PastResponse>? _open;
    private Dictionary<long, long> _grantedSeconds = [];

    public long Revision => wanted.Revision;

    public string Description => description;

    /// <summary>Returns when the member has the revision, so that a failure comes before any output.</summary>
    public async Task OpenAsync()
    {
        _open = member.ReadPastAsync(wanted, cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (await _open.MoveNextAsync() && _open.Current.Progress is { } progress)
            showProgress(progress);
    }

    public async IAsyncEnumerable<IReadOnlyList<Event>> ReadAsync()
    {
        await foreach (PastResponse page in _kept?.ToAsyncEnumerable() ?? ReceiveAsync())
        {
            _grantedSeconds = page.Leases.ToDictionary(static lease => lease.Id, static lease => lease.GrantedSeconds);
            yield return page.Events;
        }
    }

    public long? GrantedSecondsOf(long lease) => _grantedSeconds.TryGetValue(lease, out long seconds) ? seconds : null;

    public async ValueTask DisposeAsync()
    {
        await (_open?.DisposeAsync() ?? default);
        _open = null;
    }

    private async IAsyncEnumerable<PastResponse> ReceiveAsync()
    {
        if (_open is null)
            await OpenAsync();
        List<PastResponse>? kept = [];
        for (long bytes = 0; await _open!.MoveNextAsync();)
        {
            kept = (bytes += _open.Current.CalculateSize()) > MostKeptBytes ? null : kept;
            kept?.Add(_open.Current);
            yield return _open.Current;
        }
        _kept = kept;
        await DisposeAsync();
    }
}
