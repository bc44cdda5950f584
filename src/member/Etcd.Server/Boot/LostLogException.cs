namespace Etcd.Server.Boot;

/// <summary>The member's log is damaged, missing or shorter than it was. It has forgotten votes or entries that others rely on, so it must
/// never run under its id again.</summary>
/// <inheritdoc cref="BootException"/>
public sealed class LostLogException(string message, string fix, int exitCode = 1, Exception? cause = null)
    : BootException(message, fix, exitCode, cause);
