using System.Text.RegularExpressions;
using Etcd.Cryptography;
using Etcd.Cryptography.Tokens;
using Etcd.Encryption.Sources.Files;
using Etcd.Encryption.Sources.Tokens;
using Etcd.Encryption.Sources.Vault;
using Etcd.Foundation;
using Etcd.Foundation.Platform;

namespace Etcd.Encryption.Sources;

/// <summary>Reads the values of <c>--encryption-key</c> and <c>--encryption-recovery-key</c>.</summary>
/// <param name="environment">Looks up a variable. Outside a service it may also give the file of a credential, for <c>%d/NAME</c>.</param>
public sealed partial class KeySources(Func<string, string?> environment)
{
    /// <summary>The cause in the warning about a Vault token that a member would use up.</summary>
    public const string LimitedUses = "the token has a limited number of uses, and each check of the key takes one";

    private const string Forms = "write file:PATH, vault:MOUNT/KEY or pkcs11:token=TOKEN;object=KEY?module-path=LIBRARY&pin-source=FILE";

    public static KeySources OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    /// <inheritdoc cref="KeyPath.MakeAbsolute"/>
    public static string WithAbsolutePaths(string keys) => KeyPath.MakeAbsolute(keys);

    /// <summary>The single sources in a value of <c>--encryption-key</c>.</summary>
    public static string[] Split(string keys) => keys.Trim() is [_, ..] all ? CommaBeforeScheme().Split(all) : [];

    /// <summary>The content of a key file with which a member can encrypt.</summary>
    /// <exception cref="KeyException">It holds something else.</exception>
    public static byte[] ReadDailyKeyFile(string path)
    {
        var file = new SecretFile(path, "the key file", "check the path");
        return KeyFile.Read(file) is [RsaKey]
            ? throw Invalid.Key($"{path} is a private recovery key", $"put a key for daily use before it: file:NEW.key,file:{path}")
            : file.Read();
    }

    /// <summary>Checks only the syntax: a source is asked when a key is needed.</summary>
    /// <param name="keys">Sources with commas between them; empty for none.</param>
    /// <param name="recovery">A public key's file; empty for none.</param>
    /// <exception cref="KeyException">A value is wrong.</exception>
    public Keyring Open(string keys, string recovery = "")
    {
        List<IOperatorSource> sources = Parse(keys);
        RecoverySource? second = ParseRecovery(recovery, sources);
        second?.ReadKeyName();
        return sources.Count == 0 ? Keyring.None : new Keyring(sources, second);
    }

    /// <summary>Also reads every key file. One that cannot be used is left to <see cref="Keyring.FindUnusable"/>, because another
    /// source may open the data.</summary>
    /// <param name="dataDirectories">Whoever gets these must not get a key with them.</param>
    /// <param name="warn">Is told what is unsafe, and its fix.</param>
    /// <exception cref="KeyException">A value is wrong, or no source can work.</exception>
    public Keyring OpenForMember(string keys, string recovery, IEnumerable<string> dataDirectories, Action<string, string> warn)
    {
        List<IOperatorSource> sources = Parse(keys);
        if (sources is [KeyFileSource first, ..] && IsRecoveryKey(first))
        {
            throw Invalid.Key(
                $"{first.Location} is a private recovery key, which a member uses only to open its data",
                $"put a key for daily use before it: --encryption-key file:NEW.key,{first.Location}");
        }
        RecoverySource? second = ParseRecovery(recovery, sources);
        List<KeyException> failures = [];
        foreach (IOperatorSource source in sources)
        {
            try
            {
                source.Review(dataDirectories, warn);
            }
            catch (KeyException failure)
            {
                failures.Add(failure);
            }
        }
        return sources.Count == 0 ? Keyring.None : failures.Count == sources.Count ? throw failures[0] : new Keyring(sources, second);
    }

    /// <summary>Leaves out the files of private recovery keys, which a member needs only once.</summary>
    public string WithoutRecoveryKeys(string keys) => Split(keys) is var all && all.Any(IsRecoveryKey)
        ? string.Join(',', all.Where(one => !IsRecoveryKey(one)))
        : keys;

    private bool IsRecoveryKey(string source)
    {
        try
        {
            return source.StartsWith(KeyPath.Scheme, StringComparison.Ordinal) && KeyPath.Resolve(source, environment) is var path
                && !FileStatus.IsStreamAt(path) && new KeyFileSource(path).IsRecoveryKey();
        }
        catch (KeyException)
        {
            return false; // Whoever uses the source reports that.
        }
    }

    private static bool IsRecoveryKey(KeyFileSource source)
    {
        try
        {
            return source.IsRecoveryKey();
        }
        catch (KeyException)
        {
            return false; // Whoever uses the source reports that.
        }
    }

    private RecoverySource? ParseRecovery(string recovery, List<IOperatorSource> sources)
    {
        recovery = recovery.Trim();
        if (recovery.Length == 0)
            return null;
        if (sources.Count == 0)
            throw Invalid.Key("--encryption-recovery-key is set, and --encryption-key is not", "set --encryption-key, too");
        if (!recovery.StartsWith(KeyPath.Scheme, StringComparison.Ordinal))
            throw Invalid.Key("--encryption-recovery-key does not begin with file:", "write file:PATH, the path of an RSA public key");
        return new RecoverySource(KeyPath.Resolve(recovery, environment));
    }

    private List<IOperatorSource> Parse(string keys)
    {
        if (string.IsNullOrWhiteSpace(keys))
            return [];
        if (!OpenSslLibrary.IsPresent)
            throw Invalid.Key($"encryption needs OpenSSL: {OpenSslLibrary.Problem}", OpenSslLibrary.Fix);
        return [.. Split(keys).Select(ParseOne)];
    }

    private IOperatorSource ParseOne(string text) => text[..(text.IndexOf(':', StringComparison.Ordinal) + 1)] switch
    {
        KeyPath.Scheme =>
            new KeyFileSource(KeyPath.Resolve(text, environment), KeyPath.Describe(text, environment), KeyPath.CredentialIn(text)),
        VaultSource.Scheme => new VaultSource(text, environment),
        TokenUri.Scheme => TokenSource.Parse(text, environment),
        _ when File.Exists(text) =>
            throw Invalid.Key($"the encryption key {text} has no scheme", ShellLine.Of($"write {$"file:{text}"}")),
        // The text is not repeated: it may be the key itself.
        _ => throw Invalid.Key("the encryption key does not begin with file:, vault: or pkcs11:", Forms),
    };

    [GeneratedRegex(@"\s*,\s*(?=file:|vault:|pkcs11:)", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex CommaBeforeScheme();
}
