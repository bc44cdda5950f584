using Etcd.Protocol.Kv;

namespace Etcdctl.Commands.Archive;

/// <summary>The keys that a revert goes back to: those of a range at a revision, or those that one revision has changed.</summary>
internal interface IPast : IAsyncDisposable
{
    long Revision { get; }

    /// <summary>Such as <c>revision 7</c>, with what else is known of it.</summary>
    string Description { get; }

    /// <summary>Null unless the command has read the archive itself.</summary>
    int? Timeline => null;

    /// <returns>Pages in the order of the keys; none is empty. It can be read again.</returns>
    IAsyncEnumerable<IReadOnlyList<Event>> ReadAsync();

    /// <summary>Of a lease of the last page that was read; null if that is unknown.</summary>
    long? GrantedSecondsOf(long lease) => null;
}
