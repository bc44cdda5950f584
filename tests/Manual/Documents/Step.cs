namespace Documents;

/// <summary>What a line of a transcript asks for.</summary>
internal enum StepKind
{
    /// <summary><c>$</c>: a command that ends; its output is compared.</summary>
    Command,

    /// <summary><c>&amp;</c>: a server that stays.</summary>
    Server,

    /// <summary><c>@</c>: a unit file, started as systemd would.</summary>
    Service,

    /// <summary><c>wait</c>: until every server has said that it serves.</summary>
    Wait,

    /// <summary><c>stop</c>: ends every server in order.</summary>
    Stop,
}

/// <summary>One line of a transcript with what is expected of it.</summary>
/// <param name="Machine">1 to 3.</param>
/// <param name="Text">The command as the document has it.</param>
/// <param name="Expected">Lines that the output must have, in this order; others may stand between them. <c>…</c> stands for anything.</param>
/// <param name="ExitCode">Null: any but 0.</param>
internal sealed record Step(StepKind Kind, int Machine, string Text, IReadOnlyList<string> Expected, int? ExitCode);
