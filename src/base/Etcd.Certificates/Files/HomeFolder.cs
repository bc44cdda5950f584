using Etcd.Cryptography;

namespace Etcd.Certificates.Files;

/// <summary>Containers often have neither <c>HOME</c> nor an entry in passwd. The framework's TLS looks for certificates in the user's home
/// folder, fails where there is none, and fails for the rest of the process.</summary>
public static class HomeFolder
{
    /// <summary>Call before the framework's TLS is first used. Without a home folder <c>HOME</c> becomes <c>/</c>, as in Docker.</summary>
    public static void Ensure()
    {
        if (MissingValue() is { } folder)
            Environment.SetEnvironmentVariable("HOME", folder);
    }

    /// <summary>For code that runs in other programs: sets <c>HOME</c> only if passwd has no home folder either.</summary>
    public static void EnsureIfUnknown()
    {
        if (MissingValue() is "/")
            Ensure();
    }

    /// <returns>The value that <c>HOME</c> should have; null if it is set, or not needed.</returns>
    private static string? MissingValue()
    {
        if (!SystemCryptography.Current.UsesOpenSsl || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME")))
            return null;
        string known = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        return known.Length > 0 ? known : "/";
    }
}
