using System.Text;

namespace Etcd.Cli.Text;

/// <summary>A table with lines around its cells: headlines in capitals and centred, cells to the right.</summary>
public static class TextTable
{
    public static string Render(IReadOnlyList<string> header, IReadOnlyList<IReadOnlyList<string>> rows)
    {
        int[] widths = [.. Enumerable.Range(0, header.Count).Select(column => Math.Max(header[column].Length, rows.Select(row => row[column].Length).DefaultIfEmpty().Max()))];
        var table = new StringBuilder();
        AppendLine(table, widths, '┌', '┬', '┐');
        AppendRow(table, header, widths, static (cell, width) => Centre(cell.ToUpperInvariant(), width));
        if (rows.Count > 0)
            AppendLine(table, widths, '├', '┼', '┤');
        foreach (IReadOnlyList<string> row in rows)
            AppendRow(table, row, widths, static (cell, width) => cell.PadLeft(width));
        AppendLine(table, widths, '└', '┴', '┘');
        return table.ToString();
    }

    private static void AppendLine(StringBuilder table, int[] widths, char left, char between, char right)
    {
        for (int column = 0; column < widths.Length; column++)
            table.Append(column == 0 ? left : between).Append('─', widths[column] + 2);
        table.Append(right).Append('\n');
    }

    private static void AppendRow(StringBuilder table, IReadOnlyList<string> cells, int[] widths, Func<string, int, string> align)
    {
        table.Append('│');
        for (int column = 0; column < widths.Length; column++)
            table.Append(' ').Append(align(cells[column], widths[column])).Append(" │");
        table.Append('\n');
    }

    private static string Centre(string cell, int width)
    {
        int gap = width - cell.Length;
        return cell.PadLeft(cell.Length + (gap / 2)).PadRight(width);
    }
}
