using Etcd.Audit.Records;

namespace Etcd.Audit.Policies;

/// <summary>Which requests are recorded (docs/secure/audit.md#policy). Each operation of a request is decided by itself, and one that is recorded
/// is enough: otherwise a client could hide it in a transaction. Immutable.</summary>
public sealed class AuditPolicy(IEnumerable<PolicyRule> rules)
{
    private readonly PolicyRule[] _rules = [.. rules];

    public static AuditPolicy Default { get; } = new([]);

    /// <summary>False if no keys could make <see cref="Records"/> true, so that they need not be read.</summary>
    public bool MayRecord(Verb verb, string? user, bool isRejected)
    {
        var caller = new Caller(user, isRejected);
        if (Decide(caller, new Operation(verb, verb, Reach.AnyKey)) ?? ByDefault(verb, isRejected))
            return true;
        foreach (Verb possible in verb.Operations)
        {
            if (Decide(caller, new Operation(verb, possible, Reach.AnyKey)) ?? ByDefault(verb, isRejected))
                return true;
        }
        return false;
    }

    public bool Records(Verb verb, string? user, bool isRejected, Subject subject)
    {
        if (_rules.Length == 0)
            return ByDefault(verb, isRejected);
        // Keys that did not fit may be any, and a snapshot reads all.
        if (subject.Omitted > 0 || verb == Verbs.Snapshot)
            return MayRecord(verb, user, isRejected);
        var caller = new Caller(user, isRejected);
        bool isDecided = false;
        foreach (SubjectItem item in subject.Items)
        {
            if (item.Use == KeyUse.None)
                continue;
            foreach (Verb implied in verb.Implied)
            {
                if (Decide(caller, new Operation(verb, implied, Reach.Item) { Item = item }) == true)
                    return true;
            }
            bool? decision = Decide(caller, Operation.Of(verb, item));
            // Kubernetes guards each put with a compare, and with a get in case that fails. These alone do not call for a line.
            if (decision is null && (item.Use == KeyUse.Compare || item is { Use: KeyUse.Get, IsSkipped: true }))
                continue;
            if (decision ?? ByDefault(verb, isRejected))
                return true;
            isDecided = true;
        }
        return !isDecided && (Decide(caller, new Operation(verb, verb, Reach.NoKey)) ?? ByDefault(verb, isRejected));
    }

    private static bool ByDefault(Verb verb, bool isRejected) => isRejected || verb.Kind == VerbKind.Change;

    /// <summary>The first rule that matches decides. But an operation has two verbs, such as <c>txn</c> and <c>delete</c>, and a rule that
    /// leaves it out by one of them yields to a later rule that names the other.</summary>
    /// <returns>Null if no rule matches.</returns>
    private bool? Decide(Caller caller, in Operation operation)
    {
        Verb? other = null;
        foreach (PolicyRule rule in _rules)
        {
            bool namesRequest = rule.Verbs?.Contains(operation.Request) != false, namesOwn = rule.Verbs?.Contains(operation.Own) != false;
            if (!(other is null ? namesRequest || namesOwn : rule.Verbs?.Contains(other) == true)
                || !rule.MatchesCaller(caller.User, caller.IsRejected) || !rule.MatchesKey(operation))
                continue;
            if (rule.Records || other is not null || (namesRequest && namesOwn))
                return rule.Records;
            other = namesRequest ? operation.Own : operation.Request;
        }
        return other is null ? null : false;
    }

    private readonly record struct Caller(string? User, bool IsRejected);
}
