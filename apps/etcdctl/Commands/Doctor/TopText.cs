using System.Globalization;
using System.Text;
using Etcd.Cli.Text;
using Etcd.Doctor.Traffic;
using Etcd.Protocol.Traffic;

namespace Etcdctl.Commands.Doctor;

/// <summary>The tables of <c>top</c> for people. The name is the last column, so that a long one moves no figure.</summary>
internal static class TopText
{
    public static string Of(TrafficReport report)
    {
        double seconds = report.Request.DurationMs / 1000.0;
        var text = new StringBuilder();
        string members = TerminalText.Printable(string.Join(", ", report.Members));
        text.Append(CultureInfo.InvariantCulture, $"Per second, over {seconds} s, on {members}\n");
        Table("", [new RankedName { Usage = report.Total }], "total");
        Table("USER", report.Users, "(no user)");
        Table("ADDRESS", report.Addresses, "(unix socket)");
        Table("PREFIX", report.Prefixes, "(empty key)");
        return text.ToString();

        void Table(string title, IReadOnlyList<RankedName> rows, string nameless)
        {
            if (rows.Count > 0)
                text.Append('\n').Append(Line(["CALLS", "READS", "WRITES", "REJECTED", "BYTES", "ERROR"], title));
            foreach (RankedName row in rows)
            {
                Usage usage = row.Usage;
                long[] figures = [usage.Reads + usage.Writes, usage.Reads, usage.Writes, usage.Rejected, usage.Bytes, row.Error];
                text.Append(Line(figures.Select(figure => Rate(figure / seconds)), row.Name.IsEmpty ? nameless : TerminalText.Name(row.Name.Span)));
            }
        }
    }

    private static string Line(IEnumerable<string> figures, string name) =>
        $"{string.Join(' ', figures.Select(static figure => figure.PadLeft(9)))}  {name}".TrimEnd() + "\n";

    private static string Rate(double rate) => rate.ToString(rate < 10 ? "0.##" : "0", CultureInfo.InvariantCulture);
}
