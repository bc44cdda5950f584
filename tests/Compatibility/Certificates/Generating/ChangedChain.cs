using Etcd.Simulation.Scheduling;

namespace Certificates.Generating;

/// <summary>A chain in which one certificate was changed at random, and has a good signature all the same.</summary>
/// <param name="Story">What the seed has drawn, for reports.</param>
internal sealed record ChangedChain(int Seed, Material Material, string Story)
{
    private static readonly Variation[] s_variations = [.. SetUp.Catalog.Where(static one =>
        one.Group.Split(' ')[0] is "leaf" or "middle" or "root" or "chain" or "trust" or "use"
            && !one.Name.Contains("600", StringComparison.Ordinal))];

    public static ChangedChain FromSeed(int seed)
    {
        var random = SimRandom.For((ulong)seed, "changed certificates");
        Variation[] drawn = [.. Enumerable.Range(0, random.Below(4)).Select(_ => random.Pick(s_variations))
            .DistinctBy(static one => one.Group, StringComparer.Ordinal)];
        var setUp = new SetUp($"seed {seed}", [.. s_variations.Where(drawn.Contains)]);
        Plan plan = setUp.ToPlan();
        var story = new List<string> { $"{setUp}" };
        int theme = random.Below(8);
        if (theme < 3)
            DrawnExtensions.Names(plan, random);
        else if (theme == 3)
            DrawnExtensions.Policies(plan, random);
        if (theme <= 3)
            story.Add(theme < 3 ? "drawn names" : "drawn policies");

        // The certificate that a variation has given more fields is the likeliest to be changed.
        string[] varied = [.. drawn.Select(static one => one.Group.Split(' ')[0]).Where(static one => one is "middle" or "root")];
        string target = random.Pick((string[])["leaf", "leaf", "middle", "root", .. varied, .. varied]);
        Part part = random.Below(12) switch { 0 => Part.Envelope, 1 => Part.Algorithm, _ => Part.Signed };
        // Drawn extensions say more if what surrounds them stays readable, so half of them only get another order.
        bool isOnlyReordered = theme <= 3 && random.Below(2) == 0;
        Blueprint Change(Blueprint one) => isOnlyReordered ? one with { Extensions = one.Extensions.Reverse() } : one with
        {
            // A certificate may be signed several times, and gets the same change each time.
            Edit = (where, der) => where != part ? der : Changes.Apply(
                der, SimRandom.For((ulong)seed, "change"), what => story.Add($"{target}, {part}: {what}"), part == Part.Envelope ? 1 : 99),
        };
        (plan.Leaf, plan.Middle, plan.Root) = target switch
        {
            "leaf" => (Change(plan.Leaf), plan.Middle, plan.Root),
            "middle" => (plan.Leaf, Change(plan.NeedMiddle()), plan.Root),
            _ => (plan.Leaf, plan.Middle, Change(plan.Root)),
        };
        var material = new Material(plan);
        return new ChangedChain(
            seed, material, string.Join("; ", story.Where(static one => one.Length > 0).Distinct(StringComparer.Ordinal)));
    }

    /// <summary>Has the certificates, because keys and dates are new in each run.</summary>
    public override string ToString() => $"seed {Seed}: {Story}\n" + string.Concat(Material.Sent.Concat(Material.Trusted)
        .Select(static one => $"    {one.Blueprint.Label}: {Convert.ToBase64String(one.Bytes)}\n"));
}
