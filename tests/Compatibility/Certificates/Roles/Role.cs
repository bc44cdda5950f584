using Certificates.Generating;

namespace Certificates.Roles;

/// <summary>What a program did with a set-up.</summary>
/// <param name="Text">Two programs agree if this is equal.</param>
/// <param name="Admissions">The rights that a caller got, such as a connection or a user's name. Null if no caller was judged.</param>
internal sealed record Verdict(string Text, bool Works, IReadOnlyList<string>? Admissions = null)
{
    public static Verdict NoStart { get; } = new("does not start", false);
}

/// <summary>One place where a program meets certificates.</summary>
/// <param name="Stride">1 if many set-ups share a process. Otherwise each needs its own, and one in so many plays the role.</param>
internal abstract record Role(string Name, int Stride)
{
    public static IReadOnlyList<Role> All { get; } =
    [
        new ClientRole(), new PeerListenerRole(), new GrpcProxyListenerRole(), new V2ProxyListenerRole(), new ReloadRole(),
        new PeerDiallerRole(),
        new ProxyMetricsRole(), new StartRole(), new EtcdctlRole(), new EtcdctlV2Role(), new GrpcProxyDiallerRole(),
        new V2ProxyDiallerRole(), new BucketRole(),
    ];

    /// <summary>The certificate of a program whose own certificate is not under test.</summary>
    protected static Material Plain { get; } = new(SetUp.Plain.ToPlan());

    public bool IsShared => Stride == 1;

    /// <summary>How many processes of a maker run side by side.</summary>
    public virtual int Lanes => 1;

    public virtual bool IsPlayedBy(Maker maker) => true;

    /// <summary>Leaves out what the role cannot take.</summary>
    public virtual SetUp Adapt(SetUp setUp)
    {
        // Go announces which signatures it verifies. The probe then withholds a leaf with another, although a trusted leaf needs none.
        if (setUp.Has("trust: only the leaf", "trust: the self-signed leaf"))
            setUp = setUp.Without(static one => one.Choice is "SHA-224" or "MD5" or "Ed448" or "RsaPss");
        return IsShared ? setUp.Without(one => one.SpoilsServer || (one.SpoilsCertificate && setUp.Has("trust: "))) : setUp;
    }

    /// <summary>The flags that depend on the set-up. Set-ups share a process only if these are equal.</summary>
    public virtual string FlagsOf(Plan plan) => "";

    /// <summary>Starts the program, and returns a verdict for each set-up.</summary>
    /// <remarks>If a shared program does not start, halving the set-ups finds those that are to blame.</remarks>
    public Verdict[] Play(Maker maker, Material[] all) => TryPlay(maker, all)
        ?? (all.Length == 1 ? [Verdict.NoStart] : [.. Play(maker, all[..(all.Length / 2)]), .. Play(maker, all[(all.Length / 2)..])]);

    protected abstract void Start(Stage stage, Plan plan);

    /// <summary>Is asked until it holds or a shared program has exited.</summary>
    protected virtual bool IsReady(Stage stage) => Judge(stage, Plain).Works;

    protected abstract Verdict Judge(Stage stage, Material material);

    protected static bool HasV2(Maker maker) => maker.Release is not { Minor: > 5 };

    private Verdict[]? TryPlay(Maker maker, Material[] all)
    {
        using var stage = new Stage(maker);
        Material first = IsShared ? Plain : all[0];
        stage.WritePair(first);
        stage.Write(stage.Crl, stage.FilesOf(first).Crl);
        stage.Write(stage.Ca, [.. (IsShared ? all.Prepend(Plain) : all).SelectMany(one => stage.FilesOf(one).Ca)]);
        Start(stage, all[0].Plan);
        if (IsShared && !stage.WaitFor(() => IsReady(stage)))
            return null;
        Verdict[] verdicts = [.. all.Select(one => Judge(stage, one))];
        // A program that has crashed would seem to reject everything.
        return IsShared && stage.HasExited ? throw new InvalidOperationException($"{maker} as {Name} has exited\n{stage.Log}") : verdicts;
    }
}
