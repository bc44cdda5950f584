namespace Etcd.Cryptography.Certificates;

/// <summary>Containers often have neither <c>HOME</c> nor an entry in passwd. The framework's TLS looks for certificates in the user's home
/// folder, fails where there is none, and fails for the rest of the process.</summary>
public static class HomeFolder
{
    /// <summary>Call before the framework's TLS is first used. Without a home folder <c>HOME</c> becomes <c>/</c>, as in Docker.</summary>
    public static void Ensure()
    {
        if (!SystemCryptography.Current.UsesOpenSsl || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("HOME")))
            return;
        string known = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        Environment.SetEnvironmentVariable("HOME", known.Length > 0 ? known : "/");
    }
}
