using System.Collections;

namespace Etcd.Foundation.Platform;

/// <summary>The environment variables of this process.</summary>
public static class ProcessVariables
{
    /// <summary>Windows ignores the case of their names, so there all names are in upper case.</summary>
    public static Dictionary<string, string> ReadAll()
    {
        Dictionary<string, string> variables = new(Os.IsUnix ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase);
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            string name = (string)variable.Key;
            variables[Os.IsUnix ? name : name.ToUpperInvariant()] = (string?)variable.Value ?? "";
        }
        return variables;
    }
}
