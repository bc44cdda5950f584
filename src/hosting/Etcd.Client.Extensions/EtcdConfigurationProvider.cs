using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Etcd.Client.Extensions;

/// <summary>Settings that are the keys below a prefix.</summary>
/// <remarks>While etcd cannot be reached, the last settings stay.</remarks>
internal sealed class EtcdConfigurationProvider(EtcdClient client, string prefix, bool isOptional, ILogger? log)
    : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30), s_patienceIfOptional = TimeSpan.FromSeconds(3), s_pause = TimeSpan.FromSeconds(1);

    private static readonly Action<ILogger, string, Exception?> s_logProblem =
        LoggerMessage.Define<string>(LogLevel.Error, new EventId(1, "EtcdSettings"), "{Problem}");

    private readonly CancellationTokenSource _stopping = new();
    // By key: two keys can have one name, such as /app/a and /app/A.
    private SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
    private Task? _following;
    private int _isDisposed;

    /// <exception cref="EtcdClientException">The settings are not optional, and no member answers.</exception>
    public override void Load()
    {
        if (_following is not null)
            return; // IConfigurationRoot.Reload: the settings are up to date.
        long revision = 0;
        try
        {
            revision = Blocking.Wait(async () =>
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
                limit.CancelAfter(isOptional ? s_patienceIfOptional : s_patience);
                return await ReadAsync(limit.Token).ConfigureAwait(false);
            });
        }
        catch (Exception problem) when (isOptional && problem is EtcdClientException or OperationCanceledException)
        {
            // Read as soon as a member answers.
        }
        catch (OperationCanceledException problem)
        {
            throw new TimeoutException($"etcd did not return the settings below {prefix} within {s_patience.TotalSeconds} s: {string.Join(", ", client.Endpoints)}", problem);
        }
        _following = Task.Run(() => FollowAsync(revision));
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        // Without waiting for the end of the watch: this may be called from the callback of a change.
        _stopping.Cancel();
        client.Dispose();
    }

    /// <param name="revision">The settings are those of this revision; 0: they have not been read.</param>
    private async Task FollowAsync(long revision)
    {
        for (bool hasFailed = false; !_stopping.IsCancellationRequested; revision = 0)
        {
            try
            {
                if (revision == 0)
                {
                    SortedDictionary<string, string> before = _values;
                    revision = await ReadAsync(_stopping.Token).ConfigureAwait(false);
                    if (!before.SequenceEqual(_values))
                        Announce();
                }
                var options = new WatchOptions { StartRevision = revision + 1, ReportsResumption = true };
                await foreach (WatchResponse response in
                    client.Watch.WatchAsync(KeyRange.Prefix(prefix), options, _stopping.Token).ConfigureAwait(false))
                {
                    hasFailed = false;
                    // A directory that was wiped and filled again can have the old revision, so only a new read shows its keys.
                    if (response.Created)
                        break;
                    Apply(response);
                }
                continue;
            }
            catch (Exception problem) when (!_stopping.IsCancellationRequested)
            {
                // The history has been compacted, or the right to read it was taken away: only a new read helps.
                if (!hasFailed && problem is not WatchCanceledException { CompactRevision: > 0 })
                {
                    Report($"cannot follow the settings below {prefix} in etcd; the last ones stay, and it is tried again", problem);
                    hasFailed = true;
                }
            }
            catch (Exception problem) when (problem is OperationCanceledException or EtcdClientException or ObjectDisposedException)
            {
                return;
            }
            await Task.Delay(s_pause, _stopping.Token).ConfigureAwait(false);
        }
    }

    private async Task<long> ReadAsync(CancellationToken cancellationToken)
    {
        RangeResponse found = await client.Kv.RangeAsync(KeyRange.Prefix(prefix), cancellationToken).ConfigureAwait(false);
        _values = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (KeyValue pair in found.Kvs)
            _values[pair.Key.ToStringUtf8()] = pair.Value.ToStringUtf8();
        Show();
        return found.Header.Revision;
    }

    private void Apply(WatchResponse response)
    {
        if (response.Events.Count == 0)
            return;
        foreach (Event change in response.Events)
        {
            if (change.Type == Event.Types.EventType.Delete)
                _values.Remove(change.Kv.Key.ToStringUtf8());
            else
                _values[change.Kv.Key.ToStringUtf8()] = change.Kv.Value.ToStringUtf8();
        }
        Show();
        Announce();
    }

    // A new dictionary: readers may be in the old one.
    private void Show()
    {
        Dictionary<string, string?> settings = new(StringComparer.OrdinalIgnoreCase);
        foreach ((string key, string value) in _values)
            settings[key[prefix.Length..].Trim('/').Replace("/", ConfigurationPath.KeyDelimiter, StringComparison.Ordinal)] = value;
        Data = settings;
    }

    // The program's callbacks run here, and bind its options.
    private void Announce()
    {
        try
        {
            OnReload();
        }
        catch (Exception problem)
        {
            Report($"the program could not apply the changed settings below {prefix} in etcd; later changes still arrive", problem);
        }
    }

    // A program's configuration is built before its logging.
    private void Report(string text, Exception problem)
    {
        if (log is not null)
            s_logProblem(log, text, problem);
        else
            Console.Error.WriteLine($"{text}: {problem.Message}");
    }
}
