namespace Etcd.Console.Learn;

/// <summary>A guided run: moves, and the ticks at which the page pauses to explain what is on the screen.</summary>
/// <remarks>Ticks are found by playing the scene, so a text stays with the state that it describes when raft's timing changes.</remarks>
internal sealed class Scene(string name, string title)
{
    private const int LongestWaitTicks = 100;

    private readonly Playground _playground = new();

    public string Name => name;

    public string Title => title;

    public List<Move> Moves { get; } = [];

    public List<(int Tick, string Text)> Stops { get; } = [];

    /// <param name="members">One letter each.</param>
    public Scene Do(MoveKind kind, string members, string value = "")
    {
        // The picture of a stop must not show the moves that follow it.
        if (Stops is [.., var last] && last.Tick == _playground.Tick)
            _playground.Step();
        foreach (char member in members)
        {
            Moves.Add(new Move(_playground.Tick, kind, member, value));
            _playground.Make(Moves[^1]);
        }
        return this;
    }

    /// <summary>Plays until a condition holds for all of these members.</summary>
    public Scene Until(string members, Func<PlayMember, bool> holds) => Until(playground => members.All(member => holds(playground[member])));

    /// <exception cref="InvalidOperationException">The scene does not go as it is written.</exception>
    public Scene Until(Func<Playground, bool> holds)
    {
        for (int waited = 0; !holds(_playground); waited++)
        {
            if (waited == LongestWaitTicks)
                throw new InvalidOperationException($"scene {name} does not reach stop {Stops.Count + 1}");
            _playground.Step();
        }
        return this;
    }

    public Scene Say(string text)
    {
        Stops.Add((_playground.Tick, text));
        return this;
    }
}
