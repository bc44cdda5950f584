using Etcd.Foundation.Files;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.Hosting.Configuration;

/// <summary>The variables with which the member of this process reaches its bucket and its key.</summary>
internal static class MemberVariables
{
    /// <summary>Adds those of the config file, and reads those that are credentials.</summary>
    /// <exception cref="BootException">A credential cannot be used.</exception>
    public static void Load(ServerOptions options)
    {
        try
        {
            ServiceVariables.Export(options.Variables);
            CredentialVariables.LoadOwn();
        }
        catch (SettingsException failure)
        {
            throw new BootException(failure.Message, "bind that secret with `etcd secret set NAME -`", cause: failure);
        }
    }

    /// <summary>The flags with which <c>etcd join</c> binds the key source to a TPM as this member does. Empty if it does not.</summary>
    public static string JoinFlags(ServerOptions options) => options.EncryptionKey.Split(',')[0].Split(':', 2) switch
    {
        ["file", var path] when NeedsTpm(path) => "--tpm --encryption-key file:/run/encryption.key",
        ["vault", _] when CredentialVariables.ReferenceOf("VAULT_TOKEN") is { } token && NeedsTpm(token) => "--tpm",
        _ => "",
    };

    private static bool NeedsTpm(string path) =>
        SystemdCredential.NameIn(path) is { } name && UnitCredential.FindOwn(name)?.NeedsTpm() == true;
}
