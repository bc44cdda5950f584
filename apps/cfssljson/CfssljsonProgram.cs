using Etcd.Certificates.Errors;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Pki.Text;
using Etcd.Pki.Tools;

namespace Cfssljson;

/// <summary>cfssljson: splits what cfssl prints, or what its API answers, into files.</summary>
internal static class CfssljsonProgram
{
    private const string DefaultBaseName = "cert";
    private const string CompatibleVersion = "1.6.5";

    /// <returns>The exit code: 0, 1 for a failure, 2 for wrong flags.</returns>
    public static int Run(IReadOnlyList<string> arguments, ToolConsole console)
    {
        var flags = new FlagSet(FlagSyntax.GoFlag);
        flags.Add(
            Flag.Bool("bare", false, "the input is cfssl's output and not an answer of its API"),
            Flag.Text("f", "-", "JSON input, - for standard input"),
            Flag.Bool(KeyInPlace.Flag, false, "also replace the key of a CA, or of a certificate that stays"),
            Flag.Bool("stdout", false, "print the contents instead of writing files"),
            Flag.Bool("version", false, "print the version"));
        try
        {
            flags.Parse(arguments);
            if (flags.IsOn("version"))
                console.Out.Write($"Version: {CompatibleVersion}\nRuntime: dotnet{Environment.Version}\n{BuildInfo.AllLines}");
            else
                Split(flags, flags.Arguments is [var name, ..] ? name : DefaultBaseName, console);
            return 0;
        }
        catch (Exception wrong) when (wrong is UsageException or HelpRequestedException)
        {
            if (wrong is UsageException)
                console.Error.Write(wrong.Message + "\n");
            console.Error.Write("Usage of cfssljson: cfssljson [-bare] [-stdout] [-f FILE] [BASENAME]\n"
                + FlagLines.Describe(flags, ["bare", "f", KeyInPlace.Flag, "stdout", "version"]));
            return wrong is UsageException ? 2 : 0;
        }
        catch (PkiException error)
        {
            console.PrintError(error);
            return 1;
        }
    }

    private static void Split(FlagSet flags, string baseName, ToolConsole console)
    {
        string path = flags.Text("f");
        byte[] json = Read(path, console);
        // All files are known before the first is written: a broken input leaves nothing behind.
        IReadOnlyList<OutputFile> files = OutputFiles.In(flags.IsOn("bare") ? ParseBare(json, path) : ParseAnswer(json, path));
        if (!flags.IsOn("stdout") && !flags.IsOn(KeyInPlace.Flag))
            KeyInPlace.Check(files, baseName);
        foreach (OutputFile file in files)
        {
            if (flags.IsOn("stdout"))
                console.Out.Write((file.IsBinary ? Convert.ToBase64String(file.Contents) : System.Text.Encoding.UTF8.GetString(file.Contents)) + "\n");
            else
                Write(file, baseName, console);
        }
    }

    // Compat: scripts renew a pair by writing a new one over it. The original does not mention the old key.
    private static void Write(OutputFile file, string baseName, ToolConsole console)
    {
        bool isKeyLost = file.ReplacesOther(baseName);
        file.Write(baseName);
        if (isKeyLost)
            console.Error.Write($"hint: {baseName}{file.Suffix} held another private key, which was replaced; use another base name to keep both\n");
    }

    private static byte[] Read(string path, ToolConsole console)
    {
        try
        {
            return console.ReadFileOrInput(path);
        }
        catch (PkiException error)
        {
            throw new PkiException($"Failed to read input: {error.Message}");
        }
    }

    private static GoJsonValue ParseBare(byte[] json, string path) => Guard(json, () =>
    {
        GoJsonValue input = GoJsonValue.Parse(json, path);
        input.Members("map[string]interface {}");
        return input;
    });

    private static GoJsonValue ParseAnswer(byte[] json, string path)
    {
        bool isSuccess = false;
        var messages = new List<string>();
        GoJsonValue result = Guard(json, () =>
        {
            GoJsonValue answer = GoJsonValue.Parse(json, path).AsStruct("main.Response");
            isSuccess = answer.BooleanOrFalse("success");
            foreach (GoJsonValue message in answer.Find("errors")?.Items("[]main.ResponseMessage") ?? [])
                messages.Add(message.AsStruct("main.ResponseMessage").StringOrEmpty("message"));
            GoJsonValue found = answer.Find("result") ?? GoJsonValue.Null;
            found.Members("map[string]interface {}");
            return found;
        });
        return isSuccess ? result : throw new PkiException(
            "Request failed:" + string.Concat(messages.Select(static message => $"\n\t{message}")),
            messages.Count == 0 ? "if the input is cfssl's own output, say -bare" : null);
    }

    private static GoJsonValue Guard(byte[] json, Func<GoJsonValue> parse)
    {
        try
        {
            return parse();
        }
        catch (PkiException error)
        {
            string? fix = error.Message.StartsWith("unexpected end", StringComparison.Ordinal)
                ? "the input ends early; if it comes from cfssl, that failed: see its message above"
                : HasLogLines(json) ? "the input has cfssl's log in it: leave out 2>&1, so that only its output goes into the pipe" : error.Fix;
            throw new PkiException($"Failed to parse input: {error.Message}", fix);
        }
    }

    // 2026/12/18 23:56:06 [INFO] generate received request
    private static bool HasLogLines(ReadOnlySpan<byte> json) =>
        json.IndexOf("[INFO] "u8) >= 0 || json.IndexOf("[WARNING] "u8) >= 0 || json.IndexOf("[ERROR] "u8) >= 0 || json.StartsWith("hint: "u8);
}
