namespace Etcd.Client.V2;

/// <summary>Reads the events of a key one after the other, without missing any.</summary>
/// <remarks>Not thread-safe. The server keeps the last thousand events. A watch that needs older ones fails with
/// the v2 API's error 401.</remarks>
internal sealed class V2Watcher
{
    private readonly V2KeysClient _keys;
    private readonly string _key;
    private readonly bool _isRecursive;
    private ulong _next;

    internal V2Watcher(V2KeysClient keys, string key, ulong afterIndex, bool isRecursive)
    {
        _keys = keys;
        _key = key;
        _isRecursive = isRecursive;
        _next = afterIndex == 0 ? 0 : afterIndex + 1;
    }

    /// <summary>Waits for the next event, and connects again if a connection ends without one.</summary>
    public async Task<V2Response> NextAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (await _keys.WaitAsync(_key, _next, _isRecursive, cancellationToken).ConfigureAwait(false) is not { } response)
                continue;
            _next = response.Node.ModifiedIndex + 1;
            return response;
        }
    }
}
