namespace Etcd.Settings;

/// <summary>Removes what environment files and secrets leave around the value of an <c>ETCD_*</c> variable.</summary>
public static class VariableValue
{
    /// <param name="warn">Told what was removed, and what looks like a mistake.</param>
    public static string Clean(string variable, string given, bool isSecret, Action<string> warn)
    {
        List<string> removals = [];
        string value = WithoutQuotes(variable, WithoutMargins(variable, given, isSecret, removals), removals);
        // Go's etcd takes quotes and blanks as part of the path. Without them this member would start empty beside its data.
        if (value != given && HasData(variable, given) && !HasData(variable, value))
        {
            warn($"{variable} has quotes or blanks around its value; they were kept, because the data is in that path");
            return given;
        }
        removals.ForEach(warn);
        // Not removed: a path may contain it, and Go's etcd may have put the data there.
        if (!isSecret && (value.Contains(" #", StringComparison.Ordinal) || value.Contains("\t#", StringComparison.Ordinal)))
        {
            warn($"{variable} seems to end with a comment, which systemd and docker keep in the value; move it to a line of its own");
        }
        return value;
    }

    private static bool HasData(string variable, string value) => variable switch
    {
        "ETCD_DATA_DIR" => Directory.Exists(Path.Combine(value, "member")),
        "ETCD_NAME" => Directory.Exists(Path.Combine(value + ".etcd", "member")),
        "ETCD_WAL_DIR" => Directory.Exists(value) && Directory.EnumerateFiles(value, "*.wal", new EnumerationOptions()).Any(),
        _ => false,
    };

    /// <summary>A Kubernetes secret often ends with a line break, and <c>docker --env-file</c> keeps blanks at the end of a line. A password may begin
    /// or end with a blank.</summary>
    private static string WithoutMargins(string variable, string value, bool isSecret, List<string> removals)
    {
        string trimmed = isSecret ? value.TrimEnd('\r', '\n') : value.Trim();
        if (trimmed.Length != value.Length)
            removals.Add($"{variable} had blanks or line breaks around its value; they were removed");
        return trimmed;
    }

    /// <summary>systemd and shells take the quotes of an environment file away; <c>docker --env-file</c> and others hand them over, and no
    /// setting begins and ends with one.</summary>
    private static string WithoutQuotes(string variable, string value, List<string> removals)
    {
        if (value.Length < 2 || value[0] is not ('"' or '\'') || value[^1] != value[0])
            return value;
        removals.Add($"{variable} was enclosed in quotes; they were removed");
        return value[1..^1];
    }
}
