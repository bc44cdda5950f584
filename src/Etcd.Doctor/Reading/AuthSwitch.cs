using Etcd.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Doctor.Reading;

/// <summary>Finds out whether authentication is on, from any release of etcd and as any user.</summary>
public static class AuthSwitch
{
    /// <param name="isAnonymous">The client has no password, token or certificate.</param>
    /// <returns>Null if the cluster does not say.</returns>
    public static async Task<bool?> IsOnAsync(EtcdClient client, bool isAnonymous, CancellationToken cancellationToken)
    {
        try
        {
            try
            {
                return (await client.Auth.StatusAsync(cancellationToken)).Enabled;
            }
            catch (EtcdClientException old) when (old.Code == StatusCode.Unimplemented)
            {
                // Release 3.4 shows its users to root, or to everybody while authentication is off. It cannot be on without the user root.
                bool hasRoot = (await client.Auth.UserListAsync(cancellationToken)).Users.Contains("root");
                return hasRoot && !isAnonymous ? null : false;
            }
        }
        catch (EtcdClientException failure)
        {
            return MemberCall.IsDenial(failure) ? true : null;
        }
    }
}
