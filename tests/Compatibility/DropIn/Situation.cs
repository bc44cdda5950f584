namespace DropIn;

/// <summary>One way in which a setup departs from a single member with plain URLs on 127.0.0.1.</summary>
internal sealed record Choice(string Name, Action<Plan> Apply);

/// <summary>A setup: at most one choice of each topic of <see cref="Topics"/>.</summary>
internal sealed record Situation(IReadOnlyList<Choice> Choices)
{
    private const string Separator = " + ";

    /// <param name="text">As <see cref="ToString"/> writes it.</param>
    public static Situation Parse(string text) =>
        new([.. text.Split(Separator)
            .Select(static name => Topics.All.SelectMany(static topic => topic).Single(choice => choice.Name == name))]);

    /// <summary>The same for the same seed, as long as the topics are.</summary>
    public static Situation Generate(int seed)
    {
        var random = new Random(seed);
        Choice[] choices = [.. Topics.All.Where(_ => random.Next(2) == 0).Select(topic => topic[random.Next(topic.Length)])];
        return choices.Length > 1 ? new Situation(choices) : Generate(random.Next());
    }

    public bool Has(string choice) => Choices.Any(each => each.Name == choice);

    public override string ToString() => string.Join(Separator, Choices.Select(static choice => choice.Name));
}
