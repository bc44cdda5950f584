using Etcd.Foundation.Logging;

namespace Etcd.Server.Repairing;

/// <summary>Connects the search for damage, and the help for other members, to a running member.</summary>
internal static class RepairFeature
{
    /// <param name="hasKeyAsync">Whether the source of the encryption key would open the files again; null without encryption.</param>
    public static (DamageWatch Damage, RepairSource Source) Attach(MemberParts member, Func<Task<bool>>? hasKeyAsync)
    {
        (MemberOptions options, Logger log) = (member.Options, member.Log.For("server/repair"));
        var damage = new DamageWatch(
            member.Booted, member.Files, member.Peers, member.Leadership, hasKeyAsync, options, member.End, member.Clock, log,
            member.Stopping);
        member.Upkeep.Timers.Every(DamageWatch.Interval, "damage", damage.LookAsync);
        if (options.KeepsChecksums && options.ScrubInterval > TimeSpan.Zero)
            member.Upkeep.Timers.Every(options.ScrubInterval, "scrubber", damage.Scrub);
        ReplayFiles.Attach(member, log);
        member.Raft.LogIsShort += () => new DamageMarks(member.Files, options).HasLostEntries = true;
        member.OnStart.Add(lifetimes => lifetimes.Running.Own(damage));
        return (damage, new RepairSource(
            member.Booted.Rooms, member.Apply, member.Applied, member.Connections, damage, member.Barrier.WaitAsync, member.Clock, log));
    }
}
