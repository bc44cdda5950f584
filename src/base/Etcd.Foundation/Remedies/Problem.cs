namespace Etcd.Foundation.Remedies;

/// <summary>Something that is wrong, with its fix: what a <see cref="FixableException"/> says, as a value. A kind of problem that has more
/// to say derives from it.</summary>
/// <param name="Message">What is wrong, without a full stop.</param>
/// <param name="Fix">What to do about it, in one line; empty if the message says it all.</param>
public record Problem(string Message, string Fix)
{
    public override string ToString() => Fix.Length == 0 ? Message : $"{Message}; {Fix}";
}
