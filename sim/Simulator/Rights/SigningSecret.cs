namespace Etcd.Simulation.Rights;

/// <summary>The file with the key of signed tokens. A member reads it from the real disk, like all files that its flags name.</summary>
internal static class SigningSecret
{
    private static readonly Lazy<string> s_path = new(Write);

    /// <summary>The value of <c>--auth-token</c>.</summary>
    public static string Setting => $"jwt,priv-key={s_path.Value},sign-method=HS256,ttl={TokenLives.SignedLife.TotalSeconds}s";

    private static string Write()
    {
        string path = Path.GetTempFileName();
        File.WriteAllText(path, "the secret of all simulated members");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => File.Delete(path);
        return path;
    }
}
