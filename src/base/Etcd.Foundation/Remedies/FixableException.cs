namespace Etcd.Foundation.Remedies;

/// <summary>A failure that the operator can correct. Programs print its message and its fix, and no stack trace.</summary>
/// <param name="message">What has failed, in etcd's words where etcd has the same failure.</param>
/// <param name="fix">What to do about it, in one line; empty if the message says it all. The <see cref="Deployment"/> words a step that
/// depends on how etcd is run.</param>
public abstract class FixableException(string message, string fix, Exception? cause = null) : Exception(message, cause)
{
    public string Fix => fix;

    /// <param name="general">The caller's advice, for a failure that has none of its own.</param>
    public string FixOr(string general) => fix.Length > 0 ? fix : general;
}
