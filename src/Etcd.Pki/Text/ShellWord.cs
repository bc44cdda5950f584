namespace Etcd.Pki.Text;

/// <summary>Words of the commands that we print for people to paste into a shell.</summary>
public static class ShellWord
{
    /// <summary>The word as it is if a POSIX shell leaves it alone, else in single quotes; on Windows in double quotes,
    /// if they mean the same.</summary>
    public static string Quote(string word) => Foundation.PosixShell.Quote(word);
}
