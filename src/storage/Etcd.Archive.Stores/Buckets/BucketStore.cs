using System.Runtime.CompilerServices;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>An archive in a bucket of any cloud. This class has the retries, the time limit, the paging and the safe creation; a subclass
/// sends the five requests of its cloud.</summary>
/// <typeparam name="TLogin">What a request needs to authenticate.</typeparam>
internal abstract class BucketStore<TLogin>(BucketPlace place) : IObjectStore
    where TLogin : class
{
    private const int MostAttempts = 3, DeletedAtOnce = 8;

    private readonly ConditionProbe _probe = new(place.Clock);

    public string Url => place.Url;

    public abstract IObjectVersions? Versions { get; }

    public BucketPlace Place => place;

    protected abstract BucketErrors Errors { get; }

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        string key = KeyOf(name), creator = Guid.NewGuid().ToString("N");
        Task<bool> PutAsync(string target, ReadOnlyMemory<byte> bytes) =>
            CallAsync((login, limit) => TryPutAsync(login, target, bytes, creator, limit), cancellationToken);

        if (!await _probe.PassesAsync(bytes => PutAsync(place.Prefix + ConditionProbe.Name, bytes)).ConfigureAwait(false))
            throw Errors.LacksConditions();
        // A request whose response is lost is sent again, also by HttpClient, and then finds that its first attempt has taken the name.
        return await PutAsync(key, content).ConfigureAwait(false)
            || await CallAsync((login, limit) => CreatorOfAsync(login, key, limit), cancellationToken).ConfigureAwait(false) == creator;
    }

    public Task<byte[]?> ReadAsync(string name, int mostBytes, CancellationToken cancellationToken)
    {
        var download = new Download(mostBytes);
        return CallAsync((login, limit) => GetAsync(login, KeyOf(name), download, limit), download, cancellationToken);
    }

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        string start = folder.Length == 0 ? place.Prefix : KeyOf(folder) + "/";
        // Stores differ in their order.
        var names = new SortedSet<string>(StringComparer.Ordinal);
        await foreach (string key in
            ReadPagesAsync((login, marker, limit) => ListPageAsync(login, start, marker, limit), cancellationToken).ConfigureAwait(false))
        {
            if (key.StartsWith(start, StringComparison.Ordinal) && key[start.Length..].TrimEnd('/') is [not '.', ..] name)
                names.Add(name);
        }
        return [.. names];
    }

    /// <remarks>One by one: stores disagree about the checksum that a request for many needs, and some lack that request.</remarks>
    public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        names,
        new ParallelOptions { MaxDegreeOfParallelism = DeletedAtOnce, CancellationToken = cancellationToken },
        (name, token) => new ValueTask(CallAsync((login, limit) => DeleteOneAsync(login, KeyOf(name), limit), token)));

    public abstract void Dispose();

    internal Task<T> CallAsync<T>(Func<TLogin, CancellationToken, Task<T>> request, CancellationToken cancellationToken) =>
        CallAsync(request, download: null, cancellationToken);

    /// <summary>Reads a listing. Only a missing marker ends it: a page in the middle may be short or empty.</summary>
    protected async IAsyncEnumerable<T> ReadPagesAsync<T>(
        Func<TLogin, string?, CancellationToken, Task<Page<T>>> readPage, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (string? marker = null; ;)
        {
            Page<T> page = await CallAsync((login, limit) => readPage(login, marker, limit), cancellationToken).ConfigureAwait(false);
            foreach (T item in page.Items)
                yield return item;
            if (string.IsNullOrEmpty(page.NextMarker))
                yield break;
            marker = page.NextMarker == marker ? throw Errors.IsOtherService() : page.NextMarker;
        }
    }

    protected string KeyOf(string name) => place.Prefix + ObjectName.Checked(name);

    /// <summary>Returns at once while the last credentials are valid.</summary>
    protected abstract Task<TLogin> LogInAsync();

    protected abstract bool IsTransient(Exception error);

    /// <returns>The pause that a busy or failing server asks for, which may be zero. Null for any other failure.</returns>
    protected abstract TimeSpan? RetryAfter(Exception error);

    /// <summary>The pause before the second attempt.</summary>
    protected virtual TimeSpan PauseAfter(Exception error) => TimeSpan.FromMilliseconds(50);

    /// <param name="creator">It is stored in the object's metadata.</param>
    /// <returns>False if the key is taken.</returns>
    protected abstract Task<bool> TryPutAsync(
        TLogin login, string key, ReadOnlyMemory<byte> content, string creator, CancellationToken limit);

    /// <returns>Null if there is no such object.</returns>
    protected abstract Task<string?> CreatorOfAsync(TLogin login, string key, CancellationToken limit);

    /// <returns>Null if there is no such object.</returns>
    protected abstract Task<byte[]?> GetAsync(TLogin login, string key, Download download, CancellationToken limit);

    /// <returns>The keys of the objects and folders directly below <paramref name="start"/>.</returns>
    protected abstract Task<Page<string>> ListPageAsync(TLogin login, string start, string? marker, CancellationToken limit);

    /// <returns>False if the store says that there is no such object.</returns>
    protected abstract Task<bool> DeleteOneAsync(TLogin login, string key, CancellationToken limit);

    private async Task<T> CallAsync<T>(
        Func<TLogin, CancellationToken, Task<T>> request, Download? download, CancellationToken cancellationToken)
    {
        for (long since = place.Clock.GetTimestamp(); ;)
        {
            int? received = download?.Received.Length;
            (T? result, Failure? failure) = await TryCallAsync(request, cancellationToken).ConfigureAwait(false);
            if (failure is null)
            {
                place.Patience?.NoteSuccess();
                return result!;
            }
            if (download?.Received.Length > received)
                since = place.Clock.GetTimestamp();
            if (!failure.MayPass || place.Patience is not { } patience
                || !await patience.TryWaitAsync(failure.Error, since, failure.RetryAfter, cancellationToken).ConfigureAwait(false))
            {
                throw failure.Error;
            }
        }
    }

    /// <summary>Makes a few attempts within the time limit. They run on the thread pool: signing hashes the whole content, and AWS's SDK
    /// does not heed every token.</summary>
    private async Task<(T? Result, Failure? Failure)> TryCallAsync<T>(
        Func<TLogin, CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        source.CancelAfter(place.TimeLimit);
        CancellationToken limit = source.Token;
        TLogin? login = null;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                limit.ThrowIfCancellationRequested(); // A login would outlive the call.
                // Each attempt asks again, because a token may have expired during the last one.
                login = await LogInAsync().WaitAsync(limit).ConfigureAwait(false);
                return (await Task.Run(() => request(login, limit), limit).WaitAsync(limit).ConfigureAwait(false), null);
            }
            catch (Exception error)
            {
                Failure failure = Describe(error, hasLogin: login is not null, isLate: limit.IsCancellationRequested);
                if (attempt < MostAttempts && await TryPauseAsync(error, attempt, limit).ConfigureAwait(false))
                    continue;
                cancellationToken.ThrowIfCancellationRequested();
                return (default, failure);
            }
        }
    }

    private async Task<bool> TryPauseAsync(Exception error, int attempt, CancellationToken limit)
    {
        TimeSpan? asked = RetryAfter(error);
        // A command waits for a busy server in longer pauses, and says so.
        if (!IsTransient(error) || (asked is not null && place.Patience is not null))
            return false;
        long ticks = Math.Max(PauseAfter(error).Ticks * attempt * attempt, Math.Min(asked?.Ticks ?? 0, 2 * place.TimeLimit.Ticks));
        await Task.Delay(TimeSpan.FromTicks(ticks), place.Clock, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !limit.IsCancellationRequested;
    }

    private Failure Describe(Exception error, bool hasLogin, bool isLate) => new(
        error as ArchiveException
            ?? (!isLate ? Errors.Explain(error) : hasLogin ? Errors.TimedOut(place.TimeLimit) : Errors.LoginTimedOut(place.TimeLimit)),
        MayPass: isLate || !hasLogin || IsTransient(error), RetryAfter(error));

    private sealed record Failure(ArchiveException Error, bool MayPass, TimeSpan? RetryAfter);
}
