using System.Collections.Immutable;
using Etcd.Pki.Managed;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Runs;
using Etcd.Store;
using Etcd.Store.Auth;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Rebuilding;

/// <summary>The state from which the model of a rebuilt cluster continues.</summary>
/// <remarks>Users, roles and the promised revisions come from the lost cluster's model. The rest comes from a member, because its start has
/// already applied entries. <see cref="RebuildChecker"/> has compared its newest keys with the lost cluster's.</remarks>
internal sealed record RestoredModel(KeySpace Keys, Access Access, Alarms Alarms, V2Tree V2)
{
    /// <returns>Null if the member has users or roles that the lost cluster did not have at the promised revision.</returns>
    public static RestoredModel? Of(Member member, World lost, Promise promise)
    {
        StoreRooms rooms = member.Rooms;
        return FindAccess(rooms.Auth.Current, lost, promise) is not { } access ? null : new RestoredModel(
            ReadKeys(member, lost.States.Model[^1], promise), access,
            new Alarms([.. rooms.Alarms.Get(AlarmType.None).Select(static alarm => (alarm.Alarm, alarm.MemberID))]),
            lost.States.V2.Read(rooms.V2));
    }

    private static KeySpace ReadKeys(Member member, KeySpace lost, Promise promise)
    {
        long oldest = Math.Max(member.Kv.CompactedRevision, 1);
        ImmutableList<KeyValue[]> past = [];
        for (long revision = oldest; revision <= member.Kv.CurrentRevision; revision++)
            past = past.Add((revision <= promise.Revision ? lost.At(revision) : null) ?? [.. RebuildChecker.ReadAll(member, revision)]);
        var leases = member.Rooms.Leases.List().ToImmutableSortedDictionary(
            static id => id, id => member.Rooms.Leases.TimeToLive(id, withKeys: false, now: TimeSpan.Zero)!.Value.GrantedSeconds);
        return new KeySpace(past, member.Kv.CompactedRevision, leases, []) { Oldest = oldest };
    }

    /// <summary>A restore stops at its revision, and a survivor's log is applied to its end.</summary>
    private static Access? FindAccess(AuthView restored, World lost, Promise promise)
    {
        Access[] promised = [.. lost.Rights.States
            .Where((_, index) => lost.States.Model[index].Revision is var revision
                && (promise.MemberId is null ? revision == promise.Revision : revision >= promise.Revision))
            .DefaultIfEmpty(lost.Rights.Newest).Distinct()];
        IEnumerable<Access> withRemovals = promised.Where(_ => lost.Plan.IsManaged).SelectMany(then => lost.Rights.States.Distinct()
            .Where(later => later.Revision > then.Revision).Select(later => WithLaterRemovals(then, later, restored)))
            .Select(one => WithNewMembers(one, restored) with { Revision = one.Revision });
        return promised.LastOrDefault(access => IsSame(access, restored))
            ?? withRemovals.Concat(promised.Select(then => WithNewMembers(then, restored))).FirstOrDefault(one => IsSame(one, restored));
    }

    /// <summary>The first leader may already have replaced the lines of the lost members in the list of certified keys, each with one
    /// revision. All other lines stay.</summary>
    private static Access WithNewMembers(Access then, AuthView restored)
    {
        if (!then.Roles.TryGetValue(IssuedList.RoleName, out var before) || !restored.Roles.TryGetValue(IssuedList.RoleName, out var after))
            return then;
        string[] changed =
            [.. before.Except(after.KeyPermission).Concat(after.KeyPermission.Except(before)).Select(static line => line.Key.ToStringUtf8())];
        return changed.All(static line => line.Split(':')[0] is "v1/member" or "v1/root")
            ? then with
            {
                Revision = then.Revision + (ulong)changed.Length,
                Roles = then.Roles.SetItem(IssuedList.RoleName, [.. after.KeyPermission]),
            }
            : then;
    }

    /// <summary>In a managed cluster, what has ended after the restored moment stays ended, and the passwords and the list of
    /// certified keys are the later ones. Nothing else of the later state is restored.</summary>
    /// <remarks>A rebuild restores the newest timeline, so no later timeline can contradict a password.</remarks>
    private static Access WithLaterRemovals(Access then, Access later, AuthView restored)
    {
        string[] ended =
            [.. then.Roles.Keys.Except(later.Roles.Keys).Where(static role => role.StartsWith("client:", StringComparison.Ordinal))];
        return then with
        {
            Revision = Math.Max(then.Revision + 1, restored.Revision),
            Roles = then.Roles.RemoveRange(ended).SetItem(IssuedList.RoleName, later.Roles.GetValueOrDefault(IssuedList.RoleName) ?? []),
            Users = then.Users.Clear().AddRange(then.Users
                .Where(user => later.Users.ContainsKey(user.Key) && !user.Value.Roles.Overlaps(ended))
                .Select(user => KeyValuePair.Create(user.Key, user.Value with
                {
                    Roles = later.HasRole(user.Key, Access.Root) ? user.Value.Roles : user.Value.Roles.Remove(Access.Root),
                    Password = user.Value.TakesNoPassword ? null : later.Users[user.Key].Password,
                }))),
        };
    }

    private static bool IsSame(Access model, AuthView view) => (model.IsOn, model.Revision) == (view.Enabled, view.Revision)
        && model.Users.Keys.SequenceEqual(view.Users.Keys) && model.Roles.Keys.SequenceEqual(view.Roles.Keys)
        && model.Roles.All(role => role.Value.SequenceEqual(view.Roles[role.Key].KeyPermission))
        && model.Users.All(user => view.Users[user.Key] is var stored && user.Value.Roles.SequenceEqual(stored.Roles)
            && user.Value.Password == (stored.Password.IsEmpty ? null : AccessChecker.PasswordOf("", stored.Password.ToBase64())));
}
