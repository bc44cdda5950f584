using System.Globalization;
using System.Net;

namespace Etcd.Client.V2;

/// <summary>Keys and directories of the v2 store.</summary>
/// <remarks>Keys are paths; the leading slash may be left out. An error of the store is a <see cref="V2Exception"/>.</remarks>
internal sealed class V2KeysClient
{
    private const string Root = "/v2/keys";

    private readonly V2Connection _connection;

    internal V2KeysClient(V2Connection connection) => _connection = connection;

    public async Task<V2Response> GetAsync(string key, V2GetOptions options, CancellationToken cancellationToken = default)
    {
        var request = new V2Request(HttpMethod.Get, V2Request.PathOf(Root, key))
        {
            Query = { ["quorum"] = Text(options.IsQuorum), ["recursive"] = Text(options.IsRecursive), ["sorted"] = Text(options.IsSorted) },
        };
        return await SendAsync(request, cancellationToken).ConfigureAwait(false) ?? throw EmptyBody();
    }

    /// <summary>Writes a key or creates a directory.</summary>
    /// <param name="value">Ignored for a directory.</param>
    public async Task<V2Response> SetAsync(string key, string value, V2SetOptions options, CancellationToken cancellationToken = default)
    {
        var request = new V2Request(HttpMethod.Put, V2Request.PathOf(Root, key)) { IsOnce = options.MustExist == false };
        SortedDictionary<string, string> form = new(StringComparer.Ordinal);
        if (options.IsDirectory)
            request.Query["dir"] = "true";
        else
            form["value"] = value;
        AddConditions(request, options.PreviousValue, options.PreviousIndex);
        if (options.MustExist is { } mustExist)
            request.Query["prevExist"] = Text(mustExist);
        AddTimeToLive(form, options.TimeToLiveSeconds);
        return await SendAsync(request.WithForm(form), cancellationToken).ConfigureAwait(false) ?? throw EmptyBody();
    }

    /// <summary>Creates a key in a directory. The store chooses a name that sorts after those of earlier keys.</summary>
    /// <param name="timeToLiveSeconds">0: the key does not expire.</param>
    public async Task<V2Response> CreateInOrderAsync(string directory, string value, long timeToLiveSeconds, CancellationToken cancellationToken = default)
    {
        SortedDictionary<string, string> form = new(StringComparer.Ordinal) { ["value"] = value };
        AddTimeToLive(form, timeToLiveSeconds);
        V2Request request = new V2Request(HttpMethod.Post, V2Request.PathOf(Root, directory)) { IsOnce = true }.WithForm(form);
        return await SendAsync(request, cancellationToken).ConfigureAwait(false) ?? throw EmptyBody();
    }

    public async Task<V2Response> DeleteAsync(string key, V2DeleteOptions options, CancellationToken cancellationToken = default)
    {
        var request = new V2Request(HttpMethod.Delete, V2Request.PathOf(Root, key)) { IsOnce = true };
        if (options.IsDirectory)
            request.Query["dir"] = "true";
        if (options.IsRecursive)
            request.Query["recursive"] = "true";
        AddConditions(request, options.PreviousValue, options.PreviousIndex);
        return await SendAsync(request, cancellationToken).ConfigureAwait(false) ?? throw EmptyBody();
    }

    /// <summary>Watches a key.</summary>
    /// <param name="afterIndex">Begin after this index, which may be in the past; 0: only changes from now on.</param>
    /// <param name="isRecursive">Also watch all keys below it.</param>
    public V2Watcher Watch(string key, ulong afterIndex, bool isRecursive) => new(this, key, afterIndex, isRecursive);

    /// <summary>Waits for one event.</summary>
    /// <returns>Null if the server ended the request without an event.</returns>
    internal Task<V2Response?> WaitAsync(string key, ulong index, bool isRecursive, CancellationToken cancellationToken) =>
        SendAsync(
            new V2Request(HttpMethod.Get, V2Request.PathOf(Root, key))
            {
                Query = { ["recursive"] = Text(isRecursive), ["wait"] = "true", ["waitIndex"] = index.ToString(CultureInfo.InvariantCulture) },
                IsWaiting = true,
            },
            cancellationToken);

    private async Task<V2Response?> SendAsync(V2Request request, CancellationToken cancellationToken)
    {
        V2Answer answer = await _connection.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (answer.Status is HttpStatusCode.OK or HttpStatusCode.Created)
            return answer.Body.Length == 0 ? null : answer.Read(V2Json.Default.V2Response) with { Index = answer.Index };
        KeyRefusal refusal = answer.Read(V2Json.Default.KeyRefusal);
        throw refusal.ErrorCode == 0
            ? V2Answer.NotEtcd()
            : new V2Exception($"{refusal.ErrorCode}: {refusal.Message} ({refusal.Cause}) [{refusal.Index}]");
    }

    private static V2Exception EmptyBody() => new("client: response body is empty");

    private static void AddConditions(V2Request request, string? previousValue, ulong previousIndex)
    {
        if (!string.IsNullOrEmpty(previousValue))
            request.Query["prevValue"] = previousValue;
        if (previousIndex != 0)
            request.Query["prevIndex"] = previousIndex.ToString(CultureInfo.InvariantCulture);
    }

    private static void AddTimeToLive(SortedDictionary<string, string> form, long seconds)
    {
        if (seconds > 0)
            form["ttl"] = seconds.ToString(CultureInfo.InvariantCulture);
    }

    private static string Text(bool value) => value ? "true" : "false";
}

/// <summary>How to read a key.</summary>
/// <param name="IsRecursive">Return everything below a directory, not only its children.</param>
/// <param name="IsSorted">Return children sorted by key; otherwise their order is undefined.</param>
/// <param name="IsQuorum">Ask a quorum. Otherwise the member answers from its own data, which may be out of date.</param>
internal readonly record struct V2GetOptions(bool IsRecursive = false, bool IsSorted = false, bool IsQuorum = false);

/// <summary>Conditions and properties of a write.</summary>
internal sealed record V2SetOptions
{
    public bool IsDirectory { get; init; }

    /// <summary>True: only update an existing key; false: only create a new one; null: either.</summary>
    public bool? MustExist { get; init; }

    /// <summary>Write only if this is the key's current value; null or empty: any value.</summary>
    public string? PreviousValue { get; init; }

    /// <summary>Write only if the key was last changed at this index; 0: at any index.</summary>
    public ulong PreviousIndex { get; init; }

    /// <summary>0 or less: the key does not expire.</summary>
    public long TimeToLiveSeconds { get; init; }
}

/// <summary>Conditions of a removal.</summary>
internal sealed record V2DeleteOptions
{
    /// <summary>Also remove an empty directory.</summary>
    public bool IsDirectory { get; init; }

    /// <summary>Also remove a directory with everything in it.</summary>
    public bool IsRecursive { get; init; }

    /// <inheritdoc cref="V2SetOptions.PreviousValue"/>
    public string? PreviousValue { get; init; }

    /// <inheritdoc cref="V2SetOptions.PreviousIndex"/>
    public ulong PreviousIndex { get; init; }
}
