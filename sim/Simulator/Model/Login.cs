namespace Etcd.Simulation.Model;

/// <summary>What the model says about a call in one state. The order matters: the lowest of several verdicts holds for all of them.
/// </summary>
internal enum Verdict
{
    Denied,

    /// <summary>The manual leaves it open, or it depends on something that the caller cannot know.</summary>
    Either,
    Allowed,
}

internal enum Proof
{
    None,
    Certificate,
    SimpleToken,
    SignedToken,
}

/// <summary>The credentials of a call (docs/secure/security.md#users-and-permissions).</summary>
/// <param name="Token">As it is sent; null without one.</param>
/// <param name="IssuedIn">The states in which its login may have happened. Empty for a token that no login has issued.</param>
internal sealed record Login(Proof Proof, string User, string? Token, IReadOnlyList<Access> IssuedIn)
{
    public static Login Nobody { get; } = new(Proof.None, "", Token: null, []);

    public static Login Root { get; } = ByCertificate(Access.Root);

    /// <summary>Whether the member still honours the token, if users and roles do not matter: time and restarts end tokens too.</summary>
    public Verdict Alive { get; init; } = Verdict.Allowed;

    /// <summary>A watch that is running outlasts its token.</summary>
    public bool IsOfRunningWatch { get; init; }

    /// <summary>The member has accepted the token, so none of the states that it judges by is older than the login.</summary>
    public bool IsApplied { get; init; }

    public static Login ByCertificate(string name) => new(Proof.Certificate, name, Token: null, []);

    public Verdict Judge(IEnumerable<Need> needs, Access access) =>
        !access.IsOn ? Verdict.Allowed : needs.Select(need => Judge(need, access)).DefaultIfEmpty(Verdict.Allowed).Min();

    public override string ToString() => $"\"{User}\" by {Proof} {Token?[^8..]}";

    private Verdict Judge(Need need, Access access)
    {
        // A range without keys shows and changes nothing, whoever asks.
        if (need is Need.Keys { Interval.IsEmpty: true })
            return Verdict.Either;
        if (!need.IsMetBy(User, access))
            return Verdict.Denied;
        Verdict[] verdicts = [.. IssuedIn.Select(then => JudgeToken(need, then, access)).Distinct()];
        Verdict ofProof = Proof == Proof.Certificate ? Verdict.Allowed : verdicts switch
        {
            [] => Verdict.Denied,
            [var only] => only,
            _ => Verdict.Either,
        };
        return IsOfRunningWatch ? ofProof : (Verdict)Math.Min((int)ofProof, (int)Alive);
    }

    private Verdict JudgeToken(Need need, Access then, Access now)
    {
        // The member has not applied the login yet.
        if (now.Revision < then.Revision && !IsApplied)
            return Verdict.Either;
        (Account old, Account? present) = (then.Users[User], now.Users.GetValueOrDefault(User));
        Verdict ofSamePassword = present?.PasswordSet == old.PasswordSet ? Verdict.Allowed : Verdict.Either;
        if (IsOfRunningWatch)
            return present?.Password == old.Password ? ofSamePassword : Verdict.Denied;
        if (Proof == Proof.SimpleToken)
            return present?.PasswordChanged == old.PasswordChanged && now.TimesOff == then.TimesOff ? ofSamePassword : Verdict.Denied;
        if (present?.Password != old.Password)
            return Verdict.Denied;
        // After any other change, a signed token no longer opens keys. As in Go, it serves for the rest until it expires.
        bool opensKeys = need is Need.Keys keys && !(keys.IsOfLease && keys.IsWaivedFor(User, now));
        return now.Revision == then.Revision ? Verdict.Allowed : opensKeys ? Verdict.Denied : Verdict.Either;
    }
}
