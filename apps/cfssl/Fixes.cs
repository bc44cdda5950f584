using Etcd.Certificates.Errors;

namespace Cfssl;

/// <summary>Completes an error with what only the command line knows: which flag named the file, and how the command is used.</summary>
internal static class Fixes
{
    private const int CertificateDecodeFailed = (int)PkiErrorCategory.Certificate + PkiReason.DecodeFailed;

    public static PkiException Complete(PkiException error, ICfsslCommand command, CfsslOptions options)
    {
        if (FlagOf(error.Message, options) is { } flag)
            return error.WithFix(error.Fix.Length == 0 ? $"see {flag}" : $"{flag}: {error.Fix}");
        if (error.Fix.Length > 0)
            return error;
        if (error.Code == CertificateDecodeFailed)
            return error.WithFix("the file must hold a certificate in PEM form, beginning with -----BEGIN CERTIFICATE-----");
        return error.Code == 0 || error.Message.StartsWith("open :", StringComparison.Ordinal) ? error.WithFix($"usage: cfssl {SynopsisFor(command, options)}") : error;
    }

    // The flag whose value is the file that a message of the form "open FILE: why" is about.
    private static string? FlagOf(string message, CfsslOptions options) =>
        options.GivenTexts()
            .Where(given => message.StartsWith($"open {WithoutPrefix(given.Value)}: ", StringComparison.Ordinal)
                || message.StartsWith($"read {WithoutPrefix(given.Value)}: ", StringComparison.Ordinal))
            .Select(static given => "-" + given.Name)
            .FirstOrDefault();

    private static string WithoutPrefix(string place) => place.StartsWith("file:", StringComparison.Ordinal) ? place["file:".Length..] : place;

    // The way of calling the command that comes nearest to what was typed.
    private static string SynopsisFor(ICfsslCommand command, CfsslOptions options)
    {
        string[] given = [.. options.Given.Select(static name => $"-{name}")];
        return command.Synopsis.MaxBy(line => given.Count(flag => line.Split(' ', '[', ']').Contains(flag, StringComparer.Ordinal)))!.Split("      ")[0];
    }
}
