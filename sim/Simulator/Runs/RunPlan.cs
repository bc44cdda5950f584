using Etcd.Simulation.Faults;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Runs;

/// <summary>Everything that decides a run: the same plan on the same commit is the same run, byte for byte.</summary>
/// <param name="Seed">Of every random stream.</param>
/// <param name="Members">Members that the cluster starts with, or grows to.</param>
/// <param name="Clients">Key-value clients; watchers and lease holders come on top.</param>
/// <param name="Load">How long clients and faults go on; then the faults end and the cluster must recover.</param>
/// <param name="Faults">What goes wrong, and when.</param>
/// <param name="Bug">A planted bug, or none.</param>
internal sealed record RunPlan(ulong Seed, int Members, int Clients, TimeSpan Load, IReadOnlyList<PlannedFault> Faults, PlantedBug Bug)
{
    public const int DefaultMembers = 3, DefaultClients = 4;

    public static readonly TimeSpan DefaultLoad = TimeSpan.FromSeconds(40);

    /// <summary>The full run of a seed.</summary>
    public static RunPlan For(ulong seed, int members, int clients, TimeSpan load, PlantedBug bug)
    {
        var plan = new RunPlan(seed, members, clients, load, [], bug);
        return plan with { Faults = FaultPlan.Draw(plan) };
    }

    /// <summary>Every seventh seed is managed, archives, encrypts, audits, damages files, grows and is rebuilt, all at once.</summary>
    public bool HasEverything => Bug == PlantedBug.None && Seed % 7 == 5;

    /// <summary>Every third seed archives. A planted bug elsewhere is looked for without that cost.</summary>
    public bool Archives => Bug == PlantedBug.None ? Seed % 3 == 0 || HasEverything : Bug == PlantedBug.ArchiveIgnoresLostRace;

    /// <summary>Every sixth seed also replaces a site, which then returns.</summary>
    public bool Forks => Bug == PlantedBug.None && Seed % 6 == 0;

    /// <summary>Two seeds of five encrypt, and rotate their keys.</summary>
    public bool Encrypts => Bug == PlantedBug.None ? Seed % 5 is 1 or 3 || HasEverything : Bug == PlantedBug.OldFilesGoTooEarly;

    /// <summary>Another third writes audit logs.</summary>
    public bool Audits => (Bug == PlantedBug.None && Seed % 3 == 1) || HasEverything;

    /// <summary>Every fourth seed damages files. A repair needs a quorum of other members.</summary>
    public bool DamagesFiles => Members >= 3 && (Seed % 4 == 2 || HasEverything);

    /// <summary>In another seventh the cluster starts with one member, and the others join as learners.</summary>
    public bool Grows => IsManaged || (Bug == PlantedBug.None ? Seed % 7 == 1 : Bug == PlantedBug.ReadsAloneDuringPromotion);

    /// <summary>In a third seventh <c>etcd init</c> makes the cluster: members join, and renew and rotate certificates.</summary>
    public bool IsManaged => Bug == PlantedBug.None ? Seed % 7 == 6 || HasEverything : Bug == PlantedBug.RotationDoesNotWaitForClients;

    /// <summary>In every fourth seed, and in a managed cluster, the leader promotes learners by itself.</summary>
    public bool PromotesLearners => IsManaged || (Bug == PlantedBug.None && Seed % 4 == 2);

    /// <summary>In a third of the seeds the leader also changes every second or two.</summary>
    public bool ChangesLeaders => Members >= 3 && (Bug == PlantedBug.None ? Seed % 3 == 2 : Bug >= PlantedBug.ProposesAgainAtElection);

    /// <summary>In two seeds of five, one member after the other has a slow disk, slow links or too little CPU.</summary>
    public bool HasSickMembers => Members >= 3 && (Bug == PlantedBug.None
        ? Seed % 5 is 2 or 3
        : Bug is PlantedBug.DatabaseAheadOfLog or PlantedBug.DatabaseTrustsIndexOfLog
            or PlantedBug.AcknowledgesBeforeSync or PlantedBug.CampaignsBeforeSync);

    /// <summary>Off in a quarter of the other seeds. Only then must a member that has crashed still have all that it has shown.</summary>
    public bool ServesAheadOfDisk => HasSickMembers || (Bug == PlantedBug.None
        ? !SimRandom.For(Seed, "ahead of the disk").Chance(2500)
        : Bug is not (PlantedBug.LocalReadAfterCrash or PlantedBug.IndexAheadOfEffects));

    /// <summary>In half of the seeds with sick members, each machine has a priority from -1 to 1.</summary>
    public bool HasPriorities => HasSickMembers && Seed % 2 == 0;

    /// <summary>In half of the seeds that neither repair nor are managed, each start of a member may be one of Go's etcd.</summary>
    public bool MixesWithGo => Bug == PlantedBug.None
        ? !IsManaged && !DamagesFiles && SimRandom.For(Seed, "mixing").Chance(5000)
        : Bug >= PlantedBug.ProposesAgainAfterGoLeader;

    /// <summary>In half of the seeds the turn that has a message also runs the steps of idle loops, as threads do on Linux.</summary>
    public bool CarriesSteps => Bug == PlantedBug.None && SimRandom.For(Seed, "carrying").Chance(5000);

    /// <summary>With everything on, and in another seventh, the cluster is lost at the end, rebuilt, and runs on.</summary>
    public RebuildKind Rebuild =>
        Bug == PlantedBug.RecoveryTakesAnySurvivor ? RebuildKind.Recover
        : Bug != PlantedBug.None || (Seed % 7 != 3 && !HasEverything) ? RebuildKind.None
        : HasEverything && SimRandom.For(Seed, "worst night").Chance(5000) ? RebuildKind.InitFrom
        : SimRandom.For(Seed, "way of rebuilding").Pick<RebuildKind>(
            [RebuildKind.Recover, RebuildKind.ForceNewCluster, Archives ? RebuildKind.Restore : RebuildKind.Recover]);

    /// <summary>The command that repeats this run.</summary>
    public string Command
    {
        get
        {
            string faults = Faults.Count == FaultPlan.Draw(this).Count ? "" : $" --faults {(Faults.Count == 0 ? "none" : string.Join(',', Faults.Select(static f => f.Number)))}";
            string bug = Bug == PlantedBug.None ? "" : $" --bug {Bug}";
            return $"./dev sim --seed {Seed} --members {Members} --clients {Clients} --seconds {Load.TotalSeconds:0}{faults}{bug}";
        }
    }
}
