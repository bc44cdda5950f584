using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Errors;

namespace Etcd.Doctor.Reading;

/// <summary>A member's response to one of this project's calls for monitoring, or why there is none.</summary>
public sealed record MemberReply<T>(MemberFacts Member, T? Response, string Obstacle = "")
    where T : class
{
    public bool NeedsRoot => Obstacle == MemberCall.NeedsRoot;
}

/// <summary>Makes such a call.</summary>
public static class MemberCall
{
    internal const string NeedsRoot = "it tells that only to a user with the role root or etcd:monitor";

    /// <summary>Never throws for a member's faults.</summary>
    /// <param name="lackedByGo">What Go's etcd does not do, such as <c>does not count its callers</c>.</param>
    public static async Task<MemberReply<T>> AskAsync<T>(
        MemberFacts member, Func<MemberFacts, CancellationToken, Task<T>> call, string lackedByGo, CancellationToken cancellationToken)
        where T : class
    {
        if (member.IsOutOfReach)
            return new(member, null, $"it {member.Problem}");
        if (!member.Answers)
            return new(member, null, member.HasStarted ? $"it does not answer: {member.Problem}" : "it has never started");
        try
        {
            return new(member, await call(member, cancellationToken));
        }
        catch (EtcdClientException failure)
        {
            string program = $"Go's etcd {member.Version}".TrimEnd();
            return new(member, null, IsDenial(failure) ? NeedsRoot
                : failure.Code == StatusCode.Unimplemented ? $"it runs {program}, which {lackedByGo}"
                : failure.Cause);
        }
        catch (Exception unusable) when (unusable is EtcdException or FormatException or NotSupportedException)
        {
            return new(member, null, unusable.Message);
        }
    }

    internal static bool IsDenial(EtcdClientException failure) =>
        failure.Is(EtcdError.UserEmpty) || failure.Is(EtcdError.PermissionDenied) || failure.Is(EtcdError.UserNotFound);
}
