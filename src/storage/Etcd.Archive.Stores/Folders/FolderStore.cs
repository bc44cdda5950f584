namespace Etcd.Archive.Stores.Folders;

/// <summary>Runs the calls of an <see cref="ArchiveFolder"/> on threads of their own, and stops waiting for them at a time limit.</summary>
/// <remarks>A system call on a dead mount cannot be cancelled. It keeps its thread, so their number is bounded.</remarks>
internal sealed class FolderStore(string url, string root, TimeSpan timeLimit) : IObjectStore
{
    internal const int MostThreads = 8;
    private const int DeletedInOneCall = 100;

    private readonly ArchiveFolder _folder = new(root);
    private readonly SemaphoreSlim _threads = new(MostThreads);

    public string Url => url;

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        RunAsync(FileAccess.Write, () => _folder.Create(name, content.Span), cancellationToken);

    public Task<byte[]?> ReadAsync(string name, int mostBytes, CancellationToken cancellationToken) =>
        RunAsync(FileAccess.Read, () => _folder.Read(name, mostBytes), cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellationToken) =>
        RunAsync(FileAccess.Read, () => _folder.List(folder), cancellationToken);

    public async Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        foreach (string[] some in names.Chunk(DeletedInOneCall))
        {
            await RunAsync(FileAccess.Write, Delete, cancellationToken).ConfigureAwait(false);

            bool Delete()
            {
                _folder.Delete(some);
                return true;
            }
        }
    }

    /// <summary>Nothing stays open between calls, and one that hangs must still be able to give its thread back.</summary>
    public void Dispose()
    {
    }

    private async Task<T> RunAsync<T>(FileAccess access, Func<T> call, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeLimit);
        try
        {
            await _threads.WaitAsync(limit.Token).ConfigureAwait(false);
            var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
            new Thread(() => Run(access, call, result)) { IsBackground = true, Name = "etcd-archive-io" }.UnsafeStart();
            return await result.Task.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw FolderErrors.TimedOut(root, timeLimit);
        }
    }

    private void Run<T>(FileAccess access, Func<T> call, TaskCompletionSource<T> result)
    {
        try
        {
            result.SetResult(call());
        }
        catch (Exception error)
        {
            // Explaining looks at the folder, so it belongs on this thread too.
            result.SetException(error is IOException or UnauthorizedAccessException ? FolderErrors.Explain(root, access, error) : error);
            _ = result.Task.Exception; // The caller may have left.
        }
        finally
        {
            _threads.Release();
        }
    }
}
