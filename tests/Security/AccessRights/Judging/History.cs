using System.Collections;
using System.Collections.Immutable;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Space;
using Etcd.Simulation.Model;
using Google.Protobuf;

namespace AccessRights.Judging;

/// <summary>The states of the member, one after each call. Users and roles come from the model, and keys from what root reads.</summary>
internal sealed class History
{
    public List<Moment> Moments { get; } = [new(KeySpace.Empty, Access.Empty)];

    public Moment Now => Moments[^1];

    /// <summary>Every key that a message shows with its value or its revisions, however deeply it is nested.</summary>
    public static IEnumerable<ByteString> KeysIn(object? part) => part switch
    {
        KeyValue pair => [pair.Key],
        UsageResponse usage => usage.Keys.Select(static row => row.Name),
        IMessage message => message.Descriptor.Fields.InDeclarationOrder().SelectMany(field => KeysIn(field.Accessor.GetValue(message))),
        IList list => list.Cast<object>().SelectMany(KeysIn),
        _ => [],
    };

    /// <summary>Adds the state after a call.</summary>
    /// <param name="revisions">All keys at each revision that the call has made.</param>
    public void Add(Access access, IEnumerable<KeyValue[]> revisions)
    {
        ImmutableList<KeyValue[]> past = Now.Keys.Past.AddRange(revisions);
        // A lease without keys matters to no right.
        var leases = past[^1].Select(static pair => pair.Lease).Distinct().ToImmutableSortedDictionary(static id => id, static _ => 0L);
        Moments.Add(new Moment(Now.Keys with { Past = past, Leases = leases.Remove(0) }, access));
    }

    /// <summary>The keys that were put or deleted at a revision or later.</summary>
    public IEnumerable<ByteString> ChangedFrom(long revision) =>
        from at in Enumerable.Range(1, (int)Now.Keys.Revision).Skip((int)revision - 1)
        let before = Now.Keys.Past[at - 1]
        let after = Now.Keys.Past[at]
        from pair in before.Except(after).Concat(after.Except(before))
        select pair.Key;
}
