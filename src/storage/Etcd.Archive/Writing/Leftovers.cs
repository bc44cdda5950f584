namespace Etcd.Archive.Writing;

/// <summary>Small objects that are unneeded soon after their creation, when a bucket's retention lock may still protect them.</summary>
public static class Leftovers
{
    private const string ProbePrefix = "check-";

    /// <summary>Names an object with which <c>etcd check</c> tries the store.</summary>
    public static string ProbeName(Guid id) => $"{ProbePrefix}{id:N}";

    public static bool IsProbe(string name) =>
        name.StartsWith(ProbePrefix, StringComparison.Ordinal) && Guid.TryParseExact(name.AsSpan(ProbePrefix.Length), "N", out _);

    /// <summary>Deletes objects until it meets a locked one. The rest is left to a later call, or to the retention.</summary>
    /// <param name="names">Oldest first.</param>
    /// <exception cref="ArchiveException">The store fails for another reason.</exception>
    public static async Task DeleteAsync(IObjectStore store, IReadOnlyList<string> names, CancellationToken cancellationToken)
    {
        try
        {
            if (names.Count > 0)
                await store.DeleteAsync(names, cancellationToken);
        }
        catch (ArchiveException failure) when (failure.IsLocked)
        {
            // No reader is disturbed by these objects.
        }
    }
}
