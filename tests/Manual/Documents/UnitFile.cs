namespace Documents;

/// <summary>The part of a systemd unit that starts a service: command, variables, folder.</summary>
/// <param name="Command">Of <c>ExecStart=</c>.</param>
/// <param name="Directory">Of <c>WorkingDirectory=</c>.</param>
/// <param name="Variables">Of the files of <c>EnvironmentFile=</c>, read as systemd reads them.</param>
internal sealed record UnitFile(string Command, string Directory, IReadOnlyDictionary<string, string> Variables)
{
    /// <param name="path">The unit.</param>
    /// <param name="move">Moves the paths in a text.</param>
    public static UnitFile Read(string path, Func<string, string> move)
    {
        string[] lines = move(File.ReadAllText(path).Replace("\\\n", " ", StringComparison.Ordinal)).Split('\n');
        if (Value(lines, "Type") != "notify")
            throw new InvalidDataException($"{path} is not a service of Type=notify");
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        // The dash allows the file to be missing.
        string environment = Value(lines, "EnvironmentFile").TrimStart('-');
        if (File.Exists(environment))
        {
            foreach (string line in move(File.ReadAllText(environment)).Split('\n').Select(static line => line.Trim()).Where(static line => line.Length > 0 && line[0] is not ('#' or ';')))
            {
                string[] parts = line.Split('=', 2);
                variables[parts[0]] = parts[1].Trim('"');
            }
        }
        return new UnitFile(Value(lines, "ExecStart"), Value(lines, "WorkingDirectory"), variables);
    }

    private static string Value(string[] lines, string key) =>
        lines.FirstOrDefault(line => line.StartsWith(key + "=", StringComparison.Ordinal))?[(key.Length + 1)..].Trim() ?? "";
}
