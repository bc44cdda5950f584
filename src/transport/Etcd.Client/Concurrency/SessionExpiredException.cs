using Etcd.Protocol.Errors;

namespace Etcd.Client;

/// <summary>The session's lease ended, and with it the lock or the candidacy that the call was for.</summary>
/// <remarks>Either the server has ended the lease, or no server has renewed it for its whole time to live.</remarks>
public sealed class SessionExpiredException(Exception? innerException = null)
    : EtcdClientException(EtcdError.LeaseNotFound, "session expired", innerException);
