using Etcd.Foundation.Remedies;

namespace Etcd.Hosting.Discovery;

/// <summary>The keys of one token in another etcd, where the first members of a new cluster register and find each other.</summary>
internal interface IRegistry : IDisposable
{
    /// <summary>What the log calls it.</summary>
    string Name { get; }

    /// <exception cref="RegistryUnreachableException">Nobody answers; worth another try.</exception>
    /// <exception cref="RegistryRefusal">Trying again does not help.</exception>
    Task<RegistryView> ReadAsync(CancellationToken cancellationToken);

    /// <summary>Enters a member.</summary>
    /// <returns>False if there was an entry of this id, which stays.</returns>
    /// <inheritdoc cref="ReadAsync"/>
    Task<bool> TryEnterAsync(string memberId, string member, CancellationToken cancellationToken);

    /// <summary>Returns when something has changed since <paramref name="view"/>, or may have: read again then.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    Task WaitForChangeAsync(RegistryView view, CancellationToken cancellationToken);
}

/// <summary>What a registry holds at one moment.</summary>
/// <param name="Size">Members that the cluster begins with; at least 1.</param>
/// <param name="Members">In the order of their entering; those beyond the size came too late.</param>
/// <param name="Index">Where a watch continues.</param>
internal sealed record RegistryView(int Size, IReadOnlyList<RegistryEntry> Members, long Index);

/// <param name="MemberId">Lower-case hex.</param>
/// <param name="Member"><c>name=url,name=url</c>.</param>
internal sealed record RegistryEntry(string MemberId, string Member);

/// <summary>The registry does not answer now.</summary>
internal sealed class RegistryUnreachableException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The registry has nothing for us, or something other than expected.</summary>
internal sealed class RegistryRefusal(string message, string fix) : FixableException(message, fix);
