using Etcd.Cli.Text;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Pki.Text;

namespace Etcd.Pki.Checking;

/// <summary>One thing that a check has to say.</summary>
/// <param name="Subject">The file or the endpoint.</param>
/// <param name="Message">The fact and its consequence, in plain words.</param>
/// <param name="Fix">The command or step that fixes it; empty if there is nothing to fix.</param>
public sealed record Finding(Severity Level, string Subject, string Message, string Fix = "") : Problem(Message, Fix)
{
    private string LevelName => Level switch
    {
        Severity.Error => "error",
        Severity.Warning => "warning",
        _ => "ok",
    };

    /// <summary>All findings as one JSON object, <c>{"ok":false,"findings":[…]}</c>.</summary>
    public static string ToJson(IReadOnlyList<Finding> findings)
    {
        GoJsonWriter json = new GoJsonWriter().BeginObject()
            .Name("ok").Boolean(!findings.Any(static finding => finding.Level == Severity.Error))
            .Name("findings").BeginArray();
        foreach (Finding finding in findings)
        {
            json.BeginObject()
                .Member("level", finding.LevelName)
                .Member("subject", finding.Subject)
                .Member("text", finding.Message)
                .MemberIfAny("cure", finding.Fix)
                .EndObject();
        }
        return json.EndArray().EndObject() + "\n";
    }

    /// <summary>For people: one line, and a second one with the fix.</summary>
    public override string ToString() =>
        TerminalText.Printable($"{LevelName,-8}{Subject}: {Message}") + "\n"
        + (Fix.Length > 0 ? $"        fix: {TerminalText.Printable(Fix)}\n" : "");
}
