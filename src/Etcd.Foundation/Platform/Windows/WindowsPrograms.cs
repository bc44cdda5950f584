namespace Etcd.Foundation.Platform;

/// <summary>Finds programs as the shell of Windows does. .NET tries only <c>.exe</c>, and tools such as npm are <c>.cmd</c>
/// files.</summary>
public static class WindowsPrograms
{
    /// <returns>The name itself on other systems, and if no file has it with an extension of <c>PATHEXT</c>.</returns>
    public static string Find(string name)
    {
        if (Os.IsUnix)
            return name;
        string[] extensions = ListIn("PATHEXT", otherwise: ".COM;.EXE;.BAT;.CMD");
        string[] folders = Path.GetFileName(name) == name ? ListIn("PATH", otherwise: "") : [""];
        return folders.SelectMany(folder => extensions.Select(extension => Path.Combine(folder.Trim('"'), name + extension)))
            .FirstOrDefault(File.Exists, name);
    }

    private static string[] ListIn(string variable, string otherwise) =>
        (Environment.GetEnvironmentVariable(variable) ?? otherwise).Split(';', StringSplitOptions.RemoveEmptyEntries);
}
