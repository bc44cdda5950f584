using Etcd.Simulation.Scheduling;

namespace Certificates.Generating;

/// <summary>One way to depart from the plain set-up.</summary>
/// <param name="Group">A set-up has at most one variation of a group.</param>
/// <param name="Weight">How often it is drawn. With these weights, about half of all set-ups work.</param>
internal sealed record Variation(string Group, string Choice, int Weight, Action<Plan> Apply)
{
    public const int Usual = 5, Rare = 3, Harmful = 6;

    public string Name => $"{Group}: {Choice}";

    /// <summary>It may make the CA file unreadable, which would spoil every set-up that shares the server.</summary>
    public bool SpoilsServer { get; init; }

    /// <summary>It may make a certificate unreadable, which spoils the server if the certificate is in the CA file.</summary>
    public bool SpoilsCertificate { get; init; }
}

/// <summary>A list of variations, from which the certificates and files follow.</summary>
/// <param name="Origin">For reports.</param>
internal sealed record SetUp(string Origin, IReadOnlyList<Variation> Variations)
{
    private static int s_built;

    /// <summary>In the order in which they are applied.</summary>
    public static IReadOnlyList<Variation> Catalog { get; } =
        [.. CertificateVariations.All(), .. ExtensionVariations.All(), .. ChainVariations.All(), .. FileVariations.All()];

    public static SetUp Plain { get; } = new("plain", []);

    public static SetUp FromSeed(int seed)
    {
        var random = SimRandom.For((ulong)seed, "certificates");
        var chosen = new List<Variation>();
        // A subject is drawn first, or the many variations of single certificates would crowd out the others.
        for (int count = random.Between(1, 9); chosen.Count < count;)
        {
            string[] subjects = random.OneOf<string[]>(
                ["leaf"], ["leaf"], ["middle", "root"], ["middle", "root"], ["chain", "trust"],
                ["cert file", "key file", "ca file", "crl"]);
            Variation[] open = [.. Catalog.Where(one => subjects.Any(subject => one.Group.StartsWith(subject, StringComparison.Ordinal)))];
            int at = random.Below(open.Sum(static one => one.Weight));
            Variation drawn = open.First(one => (at -= one.Weight) < 0);
            count -= chosen.Exists(one => one.Group == drawn.Group) ? 1 : 0;
            chosen.AddRange(chosen.Exists(one => one.Group == drawn.Group) ? [] : [drawn]);
        }
        foreach (IGrouping<string, Variation> group in Catalog.Where(static one => one.Group.StartsWith("use", StringComparison.Ordinal))
            .GroupBy(static one => one.Group, StringComparer.Ordinal))
        {
            if (random.Below(4) == 0)
                chosen.Add(random.Pick([.. group]));
        }
        return new SetUp($"seed {seed}", [.. Catalog.Where(chosen.Contains)]);
    }

    /// <param name="text">Names of variations with "; " between them, as reports print them.</param>
    public static SetUp Parse(string text) => new(text, [.. text.Split("; ")
        .Select(static name => Catalog.FirstOrDefault(one => one.Name == name) ?? throw new FormatException($"no variation \"{name}\""))
        .OrderBy(static one => Catalog.TakeWhile(other => other != one).Count())]);

    /// <summary>Whether the name of a variation contains one of the texts.</summary>
    public bool Has(params string[] texts) => Variations.Any(one => texts.Any(text => one.Name.Contains(text, StringComparison.Ordinal)));

    public SetUp Without(Func<Variation, bool> isDropped) => this with { Variations = [.. Variations.Where(one => !isDropped(one))] };

    /// <summary>Each call gives other names to the CAs.</summary>
    public Plan ToPlan()
    {
        var plan = new Plan($"s{Interlocked.Increment(ref s_built)}");
        foreach (Variation variation in Variations)
            variation.Apply(plan);
        return plan;
    }

    public override string ToString() => string.Join("; ", Variations.Select(static one => one.Name));
}

/// <summary>Makes the variations of one group for one certificate.</summary>
/// <param name="Certificate">"leaf", "middle" or "root".</param>
internal sealed record Aspect(string Certificate, string Name)
{
    public Variation Usual(string choice, Func<Blueprint, Blueprint> change) => Make(choice, Variation.Usual, change);

    public Variation Harmful(string choice, Func<Blueprint, Blueprint> change) => Make(choice, Variation.Harmful, change);

    /// <summary>A variation that breaks a rule of the encoding, so that a reader may reject the whole certificate.</summary>
    public Variation Odd(string choice, Func<Blueprint, Blueprint> change) =>
        Make(choice, 2, change) with { SpoilsCertificate = true, SpoilsServer = Certificate == "root" };

    private Variation Make(string choice, int weight, Func<Blueprint, Blueprint> change) =>
        new($"{Certificate} {Name}", choice, weight, plan =>
    {
        if (Certificate == "leaf")
            plan.Leaf = change(plan.Leaf);
        else if (Certificate == "root")
            plan.Root = change(plan.Root);
        else
            plan.Middle = change(plan.NeedMiddle());
    });
}
