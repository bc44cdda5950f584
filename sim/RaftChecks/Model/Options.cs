using Etcd.Raft;
using Etcd.Simulation.Scheduling;

namespace Etcd.RaftChecks.Model;

/// <summary>Raft's options for one start of a member, which adds its own id and storage.</summary>
internal sealed record Options(RaftConfig Config, bool HasCompactedLog)
{
    /// <summary>The switches that the server sets by default, with a short election timeout.</summary>
    public static Options Shipped { get; } = new(
        new RaftConfig
        {
            Id = RaftIds.None,
            Storage = new MemoryStorage(),
            ElectionTick = 2,
            AsyncStorageWrites = true,
            AppliesUnsavedEntries = true,
            CheckQuorum = true,
            PreVote = true,
            AskerConfirmsRead = true,
            FavorsBestCandidate = true,
        },
        HasCompactedLog: true);

    /// <summary>Draws each option by itself. A switch is as in <see cref="Shipped"/> at least three times in four.</summary>
    /// <param name="checkQuorum">Is the same for all members, because those with it would ignore a lone candidate without it.</param>
    public static Options Draw(SimRandom random, bool checkQuorum)
    {
        bool Mostly() => random.Below(4) > 0;
        ulong messageBytes = random.Pick<ulong>([0, 40, 1 << 20]);
        RaftConfig config = Shipped.Config with
        {
            ElectionTick = random.Between(4, 7),
            HeartbeatTick = random.Between(1, 3),
            AsyncStorageWrites = Mostly(),
            AppliesUnsavedEntries = Mostly(),
            CheckQuorum = checkQuorum,
            PreVote = Mostly(),
            AskerConfirmsRead = Mostly(),
            FavorsBestCandidate = Mostly(),
            StepDownOnRemoval = !Mostly(),
            DisableProposalForwarding = !Mostly(),
            MaxSizePerMsg = messageBytes,
            MaxCommittedSizePerReady = Mostly() ? 0u : 30,
            MaxUncommittedEntriesSize = Mostly() ? 0u : 50,
            MaxInflightMsgs = random.Pick([1, 2, 5, 512]),
            MaxInflightBytes = Mostly() ? 0 : messageBytes + 20,
            Seed = random.Next(),
        };
        return new Options(config, HasCompactedLog: Mostly());
    }

    public RaftConfig For(ulong id, Storage storage) =>
        Config with { Id = id, Storage = storage, Applied = storage.Applied.Index, CompactedLog = HasCompactedLog ? storage : null };

    /// <summary>Lists what differs from <see cref="Shipped"/>.</summary>
    public override string ToString() => string.Join(", ", typeof(RaftConfig).GetProperties()
        .Where(option => !Equals(option.GetValue(Config), option.GetValue(Shipped.Config)))
        .Select(option => $"{option.Name} {option.GetValue(Config)}").Prepend(HasCompactedLog ? "shipped" : "shipped, no CompactedLog"));
}
