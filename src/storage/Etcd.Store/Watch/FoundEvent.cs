using Etcd.Store.Backend;

namespace Etcd.Store.Watch;

/// <summary>An event on its way into a watcher's queue.</summary>
/// <param name="Encoded">Null if there is no memory for a copy. Then this stands for the rest of the watcher's events in that revision, too.</param>
/// <param name="Count">The events that it stands for.</param>
internal readonly record struct FoundEvent(Revision Revision, byte[]? Encoded, int Count = 1)
{
    /// <summary>Its place in a list that grows by doubling.</summary>
    public const int ListedBytes = 64;

    public void AddTo(List<FoundEvent> events)
    {
        if (events is [.., { Encoded: null } rest] && rest.Revision.Main == Revision.Main)
            events[^1] = rest with { Count = rest.Count + 1 };
        else
            events.Add(this);
    }
}
