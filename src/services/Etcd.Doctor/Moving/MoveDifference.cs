using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Moving;

/// <summary>One thing that will be different after a cluster has moved from Go's etcd to this server.</summary>
/// <param name="Id">Stays the same for scripts.</param>
/// <param name="Message">What will happen, without a full stop.</param>
/// <param name="Fix">The setting or step that avoids it; empty if there is none.</param>
public sealed record MoveDifference(string Id, string Message, string Fix = "") : Problem(Message, Fix)
{
    /// <summary>This cluster shows signs that clients or members will fail unless the operator acts first.</summary>
    public bool NeedsAction { get; init; }

    /// <summary>The names of the members that it concerns.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];
}
