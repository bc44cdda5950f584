using Etcd.Audit.Records;

namespace Etcd.Audit.Policies;

/// <summary>Which requests are recorded: the first rule that matches decides. Without one, changes and rejections are. Immutable.</summary>
public sealed class AuditPolicy(IEnumerable<PolicyRule> rules)
{
    private readonly PolicyRule[] _rules = [.. rules];

    public static AuditPolicy Default { get; } = new([]);

    /// <summary>False if no keys could make <see cref="Records"/> true, so that they need not be read.</summary>
    public bool MayRecord(Verb verb, string? user, bool isRejected) => Decide(verb, user, isRejected, subject: null);

    public bool Records(Verb verb, string? user, bool isRejected, Subject subject) => Decide(verb, user, isRejected, subject);

    private bool Decide(Verb verb, string? user, bool isRejected, Subject? subject)
    {
        foreach (PolicyRule rule in _rules)
        {
            if (rule.MatchesCall(verb, user, isRejected)
                && (subject is null ? rule.Records || rule.Prefixes is null : rule.MatchesKeys(subject)))
                return rule.Records;
        }
        return isRejected || verb.Kind == VerbKind.Change;
    }
}
