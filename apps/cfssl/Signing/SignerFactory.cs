using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Pki.Profiles;
using Etcd.Pki.Remote;
using Etcd.Pki.Signing;

namespace Cfssl.Signing;

/// <summary>Makes the signer that the flags and the configuration ask for.</summary>
internal static class SignerFactory
{
    /// <summary>Checks <c>-ca</c> and <c>-ca-key</c> where neither a remote server nor a configuration says who signs.</summary>
    /// <param name="article">"a " or nothing: the commands word it differently.</param>
    /// <exception cref="QuietFailure">One is missing.</exception>
    public static void CheckCaFlags(CommandContext context, string article)
    {
        CfsslOptions options = context.Options;
        if (options.Remote.Length > 0 || context.Policy is not null)
            return;
        // Compat: cfssl only logs this and exits with 0, which hides the failure from scripts; we exit with 1.
        string? missing = options.Ca.Length == 0 ? $"need {article}CA certificate (provide one with -ca)"
            : options.CaKey.Length == 0 && options.Pkcs11Module.Length == 0 ? $"need {article}CA key (provide one with -ca-key)" : null;
        if (missing is null)
            return;
        context.Log.Error(missing);
        throw new QuietFailure();
    }

    /// <exception cref="PkiException">A file is missing or wrong, or the remote address is malformed.</exception>
    /// <param name="isServer">Each request names its own profile.</param>
    public static ISigner Create(CommandContext context, Action<X509Certificate2, SignRequest>? onIssued = null, bool isServer = false)
    {
        CfsslOptions options = context.Options;
        SigningPolicy policy = context.Policy ?? SigningPolicy.BuiltIn;
        if (options.Remote.Length > 0)
            policy = policy.WithRemote(options.Remote, ReadAuthKey(options.AuthKey));
        else if (!isServer)
            CheckProfile(context, policy);
        LocalSigner? local = policy.NeedsLocalSigner ? CreateLocal(context, policy, onIssued) : null;
        return policy.NeedsRemoteSigner ? new RemoteSigner(policy, local, ReadTls(options), context.Log) : local!;
    }

    /// <summary>Trust and identity for talking to <c>-remote</c>.</summary>
    /// <exception cref="PkiException">A file is missing or wrong.</exception>
    public static RemoteTls ReadTls(CfsslOptions options)
    {
        X509Certificate2Collection? authorities = options.TlsRemoteCa.Length == 0 ? null
            : [.. CertificateReader.ReadAll(InputFile.ReadText(options.TlsRemoteCa))];
        bool hasPair = options.MutualTlsClientCertificate.Length > 0 && options.MutualTlsClientKey.Length > 0;
        return new RemoteTls(authorities, ClientCertificate: null)
        {
            ClientChain = hasPair ? ReadPair("-mutual-tls-client", options.MutualTlsClientCertificate, options.MutualTlsClientKey) : null,
        };
    }

    /// <summary>The certificates of a file, with the private key of the first.</summary>
    /// <param name="flags">What the names of the two flags begin with.</param>
    /// <exception cref="PkiException">A file is missing or wrong, or the two do not belong together.</exception>
    public static SslStreamCertificateContext ReadPair(string flags, string certificatePath, string keyPath)
    {
        try
        {
            return KeyPair.Read(
                new($"{flags}-cert", certificatePath, InputFile.ReadText(certificatePath)),
                new($"{flags}-key", keyPath, InputFile.ReadText(keyPath)), KeyProtection.None).Context;
        }
        catch (UnusableFileException unusable)
        {
            throw new PkiException(unusable.Error, unusable.Cause);
        }
    }

    /// <exception cref="PkiException">The CA has expired.</exception>
    private static void CheckDates(CommandContext context, X509Certificate2 ca)
    {
        DateTime now = context.Console.Clock.GetUtcNow().UtcDateTime;
        if (now > ca.NotAfter.ToUniversalTime() && !context.Options.AllowsExpiredCa)
        {
            throw new PkiException(
                $"the CA expired on {ca.NotAfter.ToUniversalTime():yyyy-MM-dd}, so everybody would reject what it signs",
                "renew it with cfssl gencert -renewca -ca … -ca-key …, or add -allow-expired-ca to sign anyway");
        }
        if (now < ca.NotBefore.ToUniversalTime())
            context.Console.Error.Write($"hint: the CA is not valid before {ca.NotBefore.ToUniversalTime():yyyy-MM-dd HH:mm:ss} UTC; is this machine's clock right?\n");
    }

    /// <exception cref="PkiException">The profile or one of its usages is misspelt, so the certificate would not be the one that was
    /// meant.</exception>
    private static void CheckProfile(CommandContext context, SigningPolicy policy)
    {
        string profile = context.Options.Profile;
        // Where the default profile has no usages, signing fails by itself and names the profiles.
        if (profile is not ("" or "default") && policy.Default.Usages is { Count: > 0 }
            && policy.ExplainSelection(profile) is { } explanation)
        {
            if (policy.Profiles.Count > 0)
            {
                throw new PkiException(
                    $"the profile \"{profile}\" does not exist",
                    $"the configuration has: {string.Join(", ", policy.Profiles.Keys.Order(StringComparer.Ordinal))}; "
                    + "leave out -profile to use the default one");
            }
            // Compat: many guides name a profile without a configuration.
            context.Console.Error.Write($"hint: {explanation}\n");
        }
        // Where no usage is known, signing fails by itself too.
        IReadOnlyList<string> usages = policy.Select(profile).Usages ?? [];
        string[] unknown = [.. UsageNames.Translate(usages).Unknown];
        if (unknown is [var usage, ..] && unknown.Length < usages.Count)
            throw new PkiException($"the certificate would lack the unknown usage \"{usage}\"", "correct it in the profile, or remove it");
    }

    private static AuthKey? ReadAuthKey(string text)
    {
        if (text.Length == 0)
            return null;
        return AuthKey.TryRead(text, out AuthKey? key, out string problem)
            ? key : throw new PkiException("invalid authentication key", $"-authkey: {problem}");
    }

    private static LocalSigner CreateLocal(CommandContext context, SigningPolicy policy, Action<X509Certificate2, SignRequest>? onIssued)
    {
        CfsslOptions options = context.Options;
        if (options.CaKey.Length == 0 && options.Pkcs11Module.Length == 0)
            throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unknown).WithFix("name the CA's key with -ca-key");
        X509Certificate2 certificate = CaFiles.ReadCertificate(options.Ca);
        try
        {
            CheckDates(context, certificate);
            return new LocalSigner(certificate, CaFiles.ReadSigningKey(options, certificate), policy, context.Console.Clock, context.Log) { OnIssued = onIssued };
        }
        catch
        {
            certificate.Dispose();
            throw;
        }
    }
}
