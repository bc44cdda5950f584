using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;

namespace Etcd.TestKit.Permissions;

/// <summary>Who may do what, worked out key by key over a tiny world, with nothing shared with the server's code.</summary>
/// <remarks>It also follows which keys hang on which lease, since rights to a lease are rights to its keys.</remarks>
public sealed class PermissionModel
{
    public const string Keys = "abcdef";

    private readonly Dictionary<string, HashSet<string>> _rolesOfUser = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<(string Key, string RangeEnd), Permission.Types.Type>> _ranges = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _leaseOfKey = new(StringComparer.Ordinal);
    private readonly HashSet<string> _present = new(StringComparer.Ordinal);

    /// <summary>Leases that exist.</summary>
    public HashSet<long> Leases { get; } = [];

    public void AddRole(string role) => _ranges[role] = [];

    public void AddUser(string user) => _rolesOfUser[user] = new(StringComparer.Ordinal);

    public bool HasRole(string user, string role) => _rolesOfUser[user].Contains(role);

    public void SetRole(string user, string role, bool granted)
    {
        if (granted)
            _rolesOfUser[user].Add(role);
        else
            _rolesOfUser[user].Remove(role);
    }

    public IEnumerable<(string Key, string RangeEnd)> RangesOf(string role) => _ranges[role].Keys;

    public void Grant(string role, string key, string rangeEnd, Permission.Types.Type type) => _ranges[role][(key, rangeEnd)] = type;

    public void Revoke(string role, string key, string rangeEnd) => _ranges[role].Remove((key, rangeEnd));

    public bool IsRoot(string user) => _rolesOfUser.TryGetValue(user, out HashSet<string>? roles) && roles.Contains("root");

    public bool MayRead(string user, string key, string rangeEnd) => May(user, key, rangeEnd, Permission.Types.Type.Read);

    public bool MayWrite(string user, string key, string rangeEnd) => May(user, key, rangeEnd, Permission.Types.Type.Write);

    public bool MayWriteLease(string user, long lease) => IsRoot(user) || KeysOf(lease).All(key => MayWrite(user, key, ""));

    public bool MayReadLease(string user, long lease) => IsRoot(user) || KeysOf(lease).All(key => MayRead(user, key, ""));

    public bool MayPut(string user, PutRequest put)
    {
        string key = put.Key.ToStringUtf8();
        return MayWrite(user, key, "") && (!put.PrevKv || MayRead(user, key, "")) && (put.Lease == 0 || MayWriteLease(user, put.Lease));
    }

    public bool MayDelete(string user, DeleteRangeRequest delete)
    {
        (string key, string end) = (delete.Key.ToStringUtf8(), delete.RangeEnd.ToStringUtf8());
        return MayWrite(user, key, end) && (!delete.PrevKv || MayRead(user, key, end));
    }

    public bool MayTxn(string user, TxnRequest txn) =>
        txn.Compare.All(compare => MayRead(user, compare.Key.ToStringUtf8(), compare.RangeEnd.ToStringUtf8()))
        && txn.Success.Concat(txn.Failure).All(op => op.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestRange => MayRead(user, op.RequestRange.Key.ToStringUtf8(), op.RequestRange.RangeEnd.ToStringUtf8()),
            RequestOp.RequestOneofCase.RequestPut => MayPut(user, op.RequestPut),
            RequestOp.RequestOneofCase.RequestDeleteRange => MayDelete(user, op.RequestDeleteRange),
            _ => MayTxn(user, op.RequestTxn),
        });

    /// <summary>Whether the server refuses the request although it is allowed: it names a lease that does not exist.</summary>
    public bool NamesUnknownLease(PutRequest put) => put.Lease != 0 && !Leases.Contains(put.Lease);

    public void Apply(PutRequest put)
    {
        string key = put.Key.ToStringUtf8();
        _present.Add(key);
        _leaseOfKey.Remove(key);
        if (put.Lease != 0)
            _leaseOfKey[key] = put.Lease;
    }

    public void Apply(DeleteRangeRequest delete)
    {
        foreach (string key in _present.Where(key => IsIn(key, delete.Key.ToStringUtf8(), delete.RangeEnd.ToStringUtf8())).ToList())
            Forget(key);
    }

    /// <summary>Applies the branch that is taken; the caller knows which, since its compares always or never hold.</summary>
    public void Apply(IEnumerable<RequestOp> branch)
    {
        foreach (RequestOp op in branch)
        {
            if (op.RequestCase == RequestOp.RequestOneofCase.RequestPut)
                Apply(op.RequestPut);
            else if (op.RequestCase == RequestOp.RequestOneofCase.RequestDeleteRange)
                Apply(op.RequestDeleteRange);
            else if (op.RequestCase == RequestOp.RequestOneofCase.RequestTxn)
                Apply(Holds(op.RequestTxn) ? op.RequestTxn.Success : op.RequestTxn.Failure);
        }
    }

    /// <summary>A compare of this world is either "version above −1" or "version below 0".</summary>
    public static bool Holds(TxnRequest txn) => txn.Compare.All(static compare => compare.Result == Compare.Types.CompareResult.Greater);

    public void RevokeLease(long lease)
    {
        foreach (string key in KeysOf(lease).ToList())
            Forget(key);
        Leases.Remove(lease);
    }

    public override string ToString() => string.Join('\n', [
        .. _rolesOfUser.Select(static pair => $"{pair.Key}: {string.Join(' ', pair.Value)}"),
        .. _ranges.Select(static pair => $"{pair.Key}: {string.Join(' ', pair.Value)}"),
        $"leases: {string.Join(' ', _leaseOfKey)}",
    ]);

    private void Forget(string key)
    {
        _present.Remove(key);
        _leaseOfKey.Remove(key);
    }

    private IEnumerable<string> KeysOf(long lease) => _leaseOfKey.Where(pair => pair.Value == lease).Select(static pair => pair.Key);

    private bool May(string user, string key, string rangeEnd, Permission.Types.Type wanted)
    {
        if (!_rolesOfUser.TryGetValue(user, out HashSet<string>? roles))
            return false;
        if (roles.Contains("root"))
            return true;
        var ranges = roles.SelectMany(role => _ranges[role]).Where(range => range.Value == wanted || range.Value == Permission.Types.Type.Readwrite).ToList();
        // "z" stands for every key after the alphabet, and a key with a trailing "~" for those right after it.
        string[] world = [.. Keys.Select(static letter => $"{letter}"), .. Keys.Select(static letter => $"{letter}~"), "z"];
        return world.Where(candidate => IsIn(candidate, key, rangeEnd)).Append(key)
            .All(candidate => ranges.Exists(range => IsIn(candidate, range.Key.Key, range.Key.RangeEnd)));
    }

    private static bool IsIn(string candidate, string key, string rangeEnd)
    {
        if (rangeEnd.Length == 0)
            return candidate == key;
        return string.CompareOrdinal(candidate, key) >= 0 && (rangeEnd == "\0" || string.CompareOrdinal(candidate, rangeEnd) < 0);
    }
}
