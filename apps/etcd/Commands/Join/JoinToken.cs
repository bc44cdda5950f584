using Etcd.App.Commands.Setup;
using Etcd.Certificates.Files;
using Etcd.Cli;
using Etcd.Enrollment.Joining;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Join;

/// <summary>Reads the token of <c>etcd join</c> from standard input, a file or its arguments. No error shows the token.</summary>
internal static class JoinToken
{
    private const string TokenFile = "token-file", Prompt = "Paste the token, which will not be shown, and press Enter: ";
    private const int MaxCharacters = 16 * 1024;

    public static Flag FileFlag() =>
        Flag.Text(TokenFile, "", "read the token from this file; - is standard input, also with --if-needed");

    /// <returns>Null if <c>--if-needed</c> was given without a token.</returns>
    /// <exception cref="BootException">There is not exactly one token.</exception>
    public static string? Read(CommandRun run)
    {
        run.RejectEmpty(TokenFile);
        return (run.Flags.Text(TokenFile), run.Arguments) switch
        {
            ("", []) when run.Flags.IsOn(PlanFlags.IfNeeded) => null,
            ("", [] or ["-"]) => ReadFile("-", run.Terminal),
            ("", var words) => PastedToken.From(words)
                ?? throw new BootException("etcd join takes one token", "copy the last word that `etcdctl member invite NAME` prints"),
            (var path, []) => ReadFile(path, run.Terminal),
            _ => throw new BootException("etcd join takes either a token or --token-file", "leave one of them out"),
        };
    }

    private static string ReadFile(string path, Terminal terminal)
    {
        if (path.StartsWith(Invitation.Prefix, StringComparison.Ordinal) && !File.Exists(path))
            throw new BootException("--token-file names no file, and its value looks like a token", "give it a path, or leave it out");
        string source = path == "-" ? "standard input" : path;
        char[] text = new char[MaxCharacters];
        int length;
        try
        {
            using TextReader reader = HiddenInput.IsTyped(path, terminal)
                ? new StringReader(HiddenInput.Read(terminal, Prompt, MaxCharacters, endsAtEnter: true))
                : path == "-" ? new StreamReader(terminal.In, leaveOpen: true) : new StreamReader(path);
            length = reader.ReadBlock(text);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            string reason = Directory.Exists(path) ? "it is a directory" : InputFile.Reason(failure);
            throw new BootException($"cannot read the token from {source}: {reason}", "correct --token-file");
        }
        string[] words = new string(text, 0, length).Split();
        // In the output of `etcdctl member invite`, the token comes after the printed command.
        if (Array.FindIndex(words, static word => word == "--address") is >= 0 and var flag)
            words = [.. words.Skip(flag + 2).SkipWhile(static word => !word.StartsWith(Invitation.Prefix, StringComparison.Ordinal))];
        return (length < MaxCharacters ? PastedToken.From(words) : null) ?? throw new BootException(
            length == 0 ? $"etcd join needs a token, and {source} is empty" : $"{source} does not hold exactly one token",
            "give it the token, or the plain output of one `etcdctl member invite NAME`");
    }
}
