using Etcd.Foundation.Remedies;

namespace Etcd.Server.Boot;

/// <summary>The member cannot start on this data directory with these settings.</summary>
/// <param name="exitCode">What etcd exits with: 1 for a refusal, 2 where it panics.</param>
public class BootException(string message, string fix, int exitCode = 1, Exception? cause = null) : FixableException(message, fix, cause)
{
    public int ExitCode { get; } = exitCode;
}
