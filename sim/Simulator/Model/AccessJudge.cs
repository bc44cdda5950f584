using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Simulation.Model;

/// <summary>Keys and rights at one index of the log.</summary>
internal readonly record struct Moment(KeySpace Keys, Access Access);

/// <summary>The one rule for rights, in both directions: nothing is shown or changed without a right that held during the call, and nothing
/// is denied while the right held throughout. Each method returns what is wrong, or null.</summary>
internal static class AccessJudge
{
    private static readonly EtcdError[] s_denials =
        [EtcdError.PermissionDenied, EtcdError.UserEmpty, EtcdError.UserNotFound, EtcdError.InvalidAuthToken, EtcdError.AuthOldRevision];

    /// <summary>Only a request that has passed the check of rights can end with one of these.</summary>
    private static readonly EtcdError[] s_results =
    [
        EtcdError.UserAlreadyExists, EtcdError.RoleAlreadyExists, EtcdError.RoleNotFound, EtcdError.RoleNotGranted,
        EtcdError.PermissionNotGranted, EtcdError.InvalidAuthManagement, EtcdError.RootUserNotExist, EtcdError.RootRoleNotExist,
        EtcdError.AuthNotEnabled, EtcdError.AuthFailed, EtcdError.PasswordForNoPasswordUser, EtcdError.RoleEmpty, EtcdError.MemberNotFound,
        EtcdError.BadLeaderTransferee, EtcdError.ElectionNoLeader, EtcdError.ElectionNotLeader,
    ];

    /// <summary>Locks and watches put etcd's text into errors of their own.</summary>
    public static EtcdError? FindDenial(string? text) =>
        Array.Find(s_denials, denial => text?.EndsWith(denial.Message, StringComparison.Ordinal) == true);

    /// <summary>Whether a member checks the rights for it in its own state, which may be older than the cluster's.</summary>
    public static bool IsCheckedLocally(IMessage request) => request switch
    {
        RangeRequest range => range.Serializable,
        TxnRequest txn => txn.Success.Concat(txn.Failure).All(static part => part.RequestRange is { Serializable: true }),
        MemberListRequest list => !list.Linearizable,
        _ => request is WatchCreateRequest or StatusRequest or AuthStatusRequest or HashRequest or HashKVRequest or SnapshotRequest
            or DefragmentRequest or MoveLeaderRequest or AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get }
            or LeaseGrantRequest or LeaseRevokeRequest or LeaseKeepAliveRequest or LeaseTimeToLiveRequest or LeaseLeasesRequest,
    };

    /// <summary>Whether <c>--auth-legacy-clients</c> opens it to anybody.</summary>
    public static bool IsOpenToLegacyClients(IMessage request) => request is MemberListRequest or LeaseKeepAliveRequest;

    /// <param name="during">The states that the call may have seen, oldest first.</param>
    public static string? JudgeCall(IReadOnlyList<Moment> during, Login who, IMessage request, IMessage? response, EtcdError? error)
    {
        Verdict In(Moment moment) => who.Judge(Need.Of(request, moment.Keys), moment.Access);

        // "User name not found" may be a denial or a result.
        EtcdError? denial = FindDenial(error?.Message);
        if (denial is not null && during.Any(moment => In(moment) != Verdict.Allowed))
            return null;
        if (denial is null && error is not null && !Execution.Decides(error) && !s_results.Any(result => result.Message == error.Message))
            return null;
        string? problem = denial is not null && during[0].Access.Execute(request) is null ? "is denied although it has the right"
            : !HasHadRight(during, who, request, response, In) ? "has no right for that"
            : JudgeAuthResponse(during, request, response, error);
        return problem is null ? null
            : $"{who} {problem}: {(object?)error?.Message ?? response?.Descriptor.Name} for {request.Descriptor.Name} {request}";
    }

    /// <summary>Judges an entry of the log by the state in which it is applied. It has only the user's name.</summary>
    public static string? JudgeEntry(Moment before, string user, IMessage request, EtcdError? error)
    {
        // The member that takes the call checks the rest.
        IEnumerable<Need> needs =
            Need.Of(request, before.Keys).Where(need => need is Need.Keys || before.Access.Execute(request) is not null);
        Verdict verdict = (user.Length == 0 ? Login.Nobody : Login.ByCertificate(user)).Judge(needs, before.Access);
        bool isWrong = error is null ? verdict == Verdict.Denied : error == EtcdError.PermissionDenied && verdict == Verdict.Allowed;
        return isWrong
            ? $"{request.Descriptor.Name} {request} of \"{user}\" ends with \"{error?.Message}\", and should be {verdict}"
            : null;
    }

    private static bool HasHadRight(
        IReadOnlyList<Moment> during, Login who, IMessage request, IMessage? response, Func<Moment, Verdict> judge)
    {
        bool Has(Need need, Func<Moment, bool> when) =>
            during.Any(moment => when(moment) && who.Judge([need], moment.Access) != Verdict.Denied);

        // These have several steps. The candidate must still be able to read its key when the older ones have gone.
        if (((response as LockResponse)?.Key ?? (response as CampaignResponse)?.Leader.Key) is { } own)
        {
            Need.Keys queue = Need.ReadQueue((request as LockRequest)?.Name ?? ((CampaignRequest)request).Name);
            return Has(new Need.Keys(own, ByteString.Empty, Writes: true), static _ => true) && Has(queue, static _ => true)
                && Has(new Need.Keys(own, ByteString.Empty, Writes: false), moment => OwnerOf(queue, moment.Keys)?.Key == own);
        }
        if (response is LeaseTimeToLiveResponse { Keys: var shown })
        {
            return Has(new Need.AnyUser(), static _ => true)
                && shown.All(key => Has(new Need.Keys(key, ByteString.Empty, false) { IsOfLease = true }, static _ => true));
        }
        return during.Any(moment => judge(moment) != Verdict.Denied);
    }

    private static KeyValue? OwnerOf(Need.Keys queue, KeySpace state) =>
        state.Keys[Ranges.Find(state.Keys, queue.Key, queue.End)].MinBy(static pair => pair.CreateRevision);

    /// <summary>The model gives the same response in some state. If the request changes that state, the next has the same change.</summary>
    private static string? JudgeAuthResponse(IReadOnlyList<Moment> during, IMessage request, IMessage? response, EtcdError? error)
    {
        AccessResult? expected = null;
        for (int at = 0; at < during.Count; at++)
        {
            Access state = during[at].Access;
            if ((expected = state.Execute(request)) is null)
                return null;
            bool isDone = expected.After == state || (at + 1 < during.Count && Describe(expected.After) == Describe(during[at + 1].Access));
            if (expected.Error?.Message == error?.Message && isDone && (expected.Response?.Equals(WithoutHeader(response!)) ?? true))
                return null;
        }
        return $"should get {expected!.Error?.Message ?? expected.Response?.ToString() ?? "its change"}";
    }

    private static string Describe(Access access) => string.Join(
        ' ', [$"{access.IsOn} {access.Revision}",
            .. access.Users.Select(static user => $"{user.Key}:{user.Value.Password}:{string.Join(',', user.Value.Roles)}"),
            .. access.Roles.Select(static role => $"{role.Key}:{string.Join(',', role.Value)}")]);

    private static IMessage WithoutHeader(IMessage response)
    {
        IMessage copy = response.Descriptor.Parser.ParseFrom(response.ToByteString());
        copy.Descriptor.FindFieldByName("header").Accessor.Clear(copy);
        return copy;
    }
}
