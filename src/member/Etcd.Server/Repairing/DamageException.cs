using Etcd.Foundation;
using Etcd.Server.Boot;

namespace Etcd.Server.Repairing;

/// <summary>A member has stopped because it found damage. Its next start repairs that, or says what to do.</summary>
public sealed class DamageException(string message, Exception? cause = null)
    : BootException(message, "start the member again", ProcessEnd.BrokenStatus, cause);
