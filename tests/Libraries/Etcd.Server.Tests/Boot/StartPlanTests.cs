using Etcd.Server.Boot;

namespace Etcd.Server.Tests.Boot;

public sealed class StartPlanTests
{
    private static readonly StartFacts s_sound = new() { RepairsItself = true, HasChecksums = true };
    private static readonly StartFacts s_empty = s_sound with { Log = LogState.Missing, HasChecksums = false };
    private static readonly StartFacts s_damaged = s_sound with { Damage = DamageKind.Certain };
    private static readonly StartFacts s_suspected = s_sound with { Damage = DamageKind.Suspected };
    private static readonly StartFacts s_lone = s_damaged with { IsAlone = true };

    private static readonly Dictionary<string, (StartFacts Facts, StartStep Step)> s_table = new()
    {
        ["first start"] = (s_empty, StartStep.Found),
        ["added member"] = (s_empty with { JoinsExisting = true }, StartStep.Join),
        ["restart, whatever the flags of the first start say"] = (s_sound with { JoinsExisting = true, HasRun = true }, StartStep.Restart),
        ["new --wal-dir"] = (s_empty with { Log = LogState.Elsewhere, HasRun = true }, StartStep.RejectMisplacedLog),
        ["lost log"] = (s_empty with { HasRun = true, JoinsExisting = true }, StartStep.Replace),
        ["lost log, forced"] = (s_empty with { HasRun = true, ForcesNewCluster = true }, StartStep.Replace),
        ["short log"] = (s_damaged with { Log = LogState.Short }, StartStep.Replace),
        ["short log, forced"] = (s_sound with { Log = LogState.Short, ForcesNewCluster = true }, StartStep.Restart),
        ["damage"] = (s_damaged, StartStep.FetchDatabase),
        ["damage during an election"] = (s_damaged with { Peers = PeerHelp.Soon }, StartStep.Wait),
        ["damage without a quorum"] = (s_damaged with { Peers = PeerHelp.Later }, StartStep.CorrectBits),
        ["more than bits without a quorum"] = (s_damaged with { Peers = PeerHelp.Later, HasCorrected = true }, StartStep.Wait),
        ["more than bits among Go's members"] = (s_damaged with { Peers = PeerHelp.Never, HasCorrected = true }, StartStep.RejectDamage),
        ["missing database without a quorum"] = (s_damaged with { Peers = PeerHelp.Later, HasChecksums = false }, StartStep.Wait),
        ["damage in the fetched database"] = (s_damaged with { HasFetched = true, HasCorrected = true }, StartStep.RejectDamage),
        ["damage, --auto-repair=false"] = (s_damaged with { RepairsItself = false }, StartStep.RejectDamage),
        ["lost .snap file"] = (s_suspected, StartStep.FetchDatabase),
        ["lost .snap file without a quorum"] = (s_suspected with { Peers = PeerHelp.Later }, StartStep.PostponeRepair),
        ["lost .snap file, postponed"] = (s_suspected with { HasPostponed = true }, StartStep.Restart),
        ["postponed, and then certain"] = (s_damaged with { HasPostponed = true }, StartStep.FetchDatabase),
        ["lone, lost .snap file"] = (s_suspected with { IsAlone = true }, StartStep.PostponeRepair),
        ["lone"] = (s_lone, StartStep.CorrectBits),
        ["lone, more than bits"] = (s_lone with { HasCorrected = true }, StartStep.Quarantine),
        ["lone, --auto-repair=false"] = (s_lone with { RepairsItself = false }, StartStep.Quarantine),
        ["lone, more than records"] = (s_lone with { HasCorrected = true, HasQuarantined = true }, StartStep.RejectDamage),
        ["lone, --checksums=false"] = (s_lone with { HasChecksums = false }, StartStep.RejectDamage),
    };

    public static TheoryData<string> Situations => [.. s_table.Keys];

    [Theory]
    [MemberData(nameof(Situations))]
    public void Situation_GetsItsStep(string situation) =>
        Assert.Equal(s_table[situation].Step, StartPlan.Decide(s_table[situation].Facts));

    [Fact]
    public void AnyFacts_GetOnlyASafeStep() => Assert.All(AllFacts(), static facts => Assert.True(StartPlan.Decide(facts) switch
    {
        StartStep.Found or StartStep.Join => facts is { Log: LogState.Missing, HasRun: false },
        StartStep.Restart => facts is { Log: LogState.Present } or { Log: LogState.Short, ForcesNewCluster: true }
            && facts.Damage != DamageKind.Certain,
        StartStep.FetchDatabase or StartStep.Wait => facts is { Damage: not DamageKind.None, RepairsItself: true, HasFetched: false },
        StartStep.PostponeRepair => facts is { Damage: DamageKind.Suspected, HasPostponed: false },
        StartStep.CorrectBits => facts is { Damage: DamageKind.Certain, RepairsItself: true, HasCorrected: false },
        StartStep.Quarantine => facts is { Damage: DamageKind.Certain, IsAlone: true, HasQuarantined: false },
        StartStep.RejectDamage => facts.Damage == DamageKind.Certain,
        _ => facts.Log != LogState.Present,
    }));

    private static IEnumerable<StartFacts> AllFacts() =>
        from log in Enum.GetValues<LogState>()
        from damage in Enum.GetValues<DamageKind>()
        from peers in Enum.GetValues<PeerHelp>()
        from bits in Enumerable.Range(0, 1 << 10)
        let has = (Func<int, bool>)(bit => (bits & (1 << bit)) != 0)
        select new StartFacts
        {
            Log = log,
            Damage = damage,
            Peers = peers,
            JoinsExisting = has(0),
            ForcesNewCluster = has(1),
            RepairsItself = has(2),
            HasRun = has(3),
            HasChecksums = has(4),
            IsAlone = has(5),
            HasFetched = has(6),
            HasPostponed = has(7),
            HasCorrected = has(8),
            HasQuarantined = has(9),
        };
}
