using Etcd.Audit.Records;

namespace Etcd.Audit.Policies;

/// <summary>Which keys an <see cref="Operation"/> touches.</summary>
internal enum Reach
{
    NoKey,

    /// <summary>They are not known.</summary>
    AnyKey,

    /// <summary>The key or range of its item.</summary>
    Item,
}

/// <summary>One thing that a request does, as a policy sees it.</summary>
/// <param name="request">The verb of the whole request.</param>
/// <param name="own">The verb that it would have as a v3 request by itself.</param>
internal readonly ref struct Operation(Verb request, Verb own, Reach reach)
{
    public Verb Request => request;

    public Verb Own => own;

    public Reach Reach => reach;

    public SubjectItem Item { get; init; }

    public static Operation Of(Verb request, SubjectItem item)
    {
        Verb own = item.Use switch
        {
            KeyUse.Get or KeyUse.Compare => Verbs.Get,
            KeyUse.Put => Verbs.Put,
            KeyUse.Delete or KeyUse.Deleted or KeyUse.DeletedBetween => Verbs.Delete,
            KeyUse.Watch => Verbs.Watch,
            _ => request,
        };
        return new Operation(request, own, Reach.Item) { Item = item };
    }
}
