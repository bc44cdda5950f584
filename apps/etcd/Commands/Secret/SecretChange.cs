using Etcd.App.Commands.Check;
using Etcd.App.Commands.Service;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Encryption.Sources.Files;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Health;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Secret;

/// <summary>Where a given encryption key goes among the present ones.</summary>
internal enum KeyPlace
{
    First,
    Last,
    Alone,
}

/// <summary>New contents for the service's credentials, and the settings that name them. Only <see cref="Save"/> writes.</summary>
/// <param name="usesTpm">Null keeps the kind of each credential, and binds a new one to the TPM.</param>
internal sealed class SecretChange(bool? usesTpm)
{
    private const string Password = "key-password", PasswordFlag = "key-password-file", FileScheme = "file:";

    private readonly ServiceSettings _settings = new();
    private readonly Dictionary<string, (UnitCredential Credential, byte[] Bound, bool KeepsOld)> _credentials = [];
    private readonly List<string> _notes = [];

    public bool IsEmpty => _credentials.Count == 0;

    /// <summary>False if the running member has the same secrets already.</summary>
    public bool NeedsRestart { get; private set; }

    /// <summary>The change drops keys, so the others must open the whole archive.</summary>
    public bool GuardsArchive { get; init; }

    public string MemberName => _settings[MemberSettings.Name] ?? "default";

    public bool IsRunning => MemberProcess.Find(_settings.Service) is not null;

    private UnitFiles Unit => _settings.Service.Unit!.Files;

    // Stored by sharp.6: credentials that are bound to Secure Boot.
    /// <summary>Takes the credentials that an update would lock, and those that only the running member still has.</summary>
    public void Rebind()
    {
        foreach (UnitCredential credential in Unit.Credentials.Where(static each => each.IsEncrypted))
        {
            byte[]? stored = credential.TryDecrypt();
            bool isSound = stored is not null && credential.FindBootRegisters() is []
                && (usesTpm ?? credential.NeedsTpm()) == credential.NeedsTpm();
            if (!isSound && (stored ?? ReadRunningCopy(credential)) is { } secret)
                Bind(credential, secret, keepsOld: stored is null);
        }
    }

    /// <param name="origin">Where the secret is from, for messages.</param>
    /// <exception cref="BootException">The name or the secret does not fit.</exception>
    public void Set(string name, byte[] secret, string origin, KeyPlace place)
    {
        NeedsRestart = true;
        string[] sources = KeySources.Split(_settings[MemberSettings.EncryptionKey] ?? "");
        if (name == CredentialFiles.KeyName || sources.Select(CredentialIn).Contains(name))
            SetKey(name, ParseKeys(secret, origin), sources, place);
        else if (place == KeyPlace.Last)
            throw new BootException($"{name} is not this member's encryption key", ShellLine.Of($"use `etcd secret set {name}`"));
        else
            SetOther(name, secret);
    }

    /// <summary>Runs the member's start with the new contents. A member starts without its archive or a spare key source, so those count
    /// exactly if a changed secret is theirs. Then an outage of the bucket does not keep a member from getting its key.</summary>
    public async Task<CheckReport> TryAsync(CancellationToken cancellationToken)
    {
        CheckReport report = await RunTrialAsync(cancellationToken);
        OutsideService?[] services =
            [.. CredentialVariables.Names.Where(name => NamesChange(_settings[name] ?? "")).Select(OutsideService.Of)];
        bool changesToken = services.Contains(OutsideService.Vault);
        // The first trial may have used a token up, and Vault says nothing about such a token.
        if (changesToken && report.WouldStart)
            report = await RunTrialAsync(cancellationToken);
        if (changesToken && report.Warnings.Any(static warning => warning.Contains(KeySources.LimitedUses, StringComparison.Ordinal)))
            report = report.WithProblems("key", new BootException("the member would use the new token up", "see the warning"));
        bool concernsArchive = GuardsArchive || services.Any(static service => service != OutsideService.Vault);
        string[] schemes =
        [
            .. KeySources.Split(_settings[MemberSettings.EncryptionKey] ?? "").Where(source => !IsFile(source) && NamesChange(source))
                .Select(static source => source.Split(':')[0]),
            .. changesToken ? [OutsideService.Vault.Scheme] : (string[])[],
        ];
        IEnumerable<CheckProblem> ofSources = report.Warnings
            .Where(warning => schemes.Any(scheme => warning.StartsWith(Expiries.CannotUse + scheme, StringComparison.Ordinal)))
            .Select(static _ => new CheckProblem("key", "a key source does not work with the new secret", "see the warning"));
        IEnumerable<CheckProblem> ofStart = report.Problems
            .Where(problem => problem.Need != CheckReport.Renewal && (problem.Need != CheckReport.Archive || concernsArchive));
        return report with { Problems = [.. ofStart, .. ofSources.Distinct()] };

        bool NamesChange(string setting) =>
            setting.Split('=', '&', '?').Select(SystemdCredential.NameIn).OfType<string>().Any(_credentials.ContainsKey);
    }

    /// <summary>The settings come last, so that the member starts after a crash at any point.</summary>
    public void Save(Action<string> say)
    {
        foreach ((UnitCredential credential, byte[] bound, bool keepsOld) in _credentials.Values)
        {
            string? copy = CredentialFiles.Save(credential, bound, keepsOld);
            say($"Saved {credential.Path}{(copy is null ? "" : $"; the earlier file is {copy}")}.");
        }
        PackagedService.Reload();
        _settings.Save();
        _notes.ForEach(say);
    }

    private async Task<CheckReport> RunTrialAsync(CancellationToken cancellationToken)
    {
        using TrialProcess trial = _settings.NewTrial(checksArchiveKeys: GuardsArchive);
        foreach ((UnitCredential credential, byte[] bound, _) in _credentials.Values)
            trial.Replace(credential.Name, bound);
        return await trial.RunAsync(cancellationToken);
    }

    private static bool IsFile(string? source) => source?.StartsWith(FileScheme, StringComparison.Ordinal) == true;

    private static string? CredentialIn(string source) => IsFile(source) ? SystemdCredential.NameIn(source[FileScheme.Length..]) : null;

    private static KeyList ParseKeys(byte[] content, string origin)
    {
        try
        {
            return KeyList.Parse(content, origin);
        }
        catch (KeyException wrong)
        {
            throw new BootException(wrong.Message, "give 32 random bytes, such as those of: openssl rand -hex 32", cause: wrong);
        }
    }

    /// <returns>Null for no content, or one that is not a key.</returns>
    private static KeyList? TryParseKeys(byte[]? content)
    {
        try
        {
            return content is null ? null : KeyList.Parse(content, "");
        }
        catch (KeyException)
        {
            return null;
        }
    }

    private static byte[]? ReadIfThere(string path) => File.Exists(path) ? File.ReadAllBytes(path) : null;

    private void SetKey(string name, KeyList given, string[] sources, KeyPlace place)
    {
        if (sources.Length == 0)
        {
            throw new BootException(
                "this member does not encrypt",
                $"to switch that on, first add ETCD_ENCRYPTION_KEY={TpmSecrets.KeySource} to its settings (docs/secure/encryption.md)");
        }
        string? bound = sources.FirstOrDefault(source => CredentialIn(source) == name) ?? sources.FirstOrDefault(IsCredential);
        UnitCredential credential = Find(bound is null ? name : CredentialIn(bound)!);
        // The keys of a plain file move into the credential, which takes the file's place.
        string? plain = bound is not null ? null : sources.FirstOrDefault(source => ReadKeyFile(source) is not null);
        KeyList? stored = TryParseKeys(credential.TryDecrypt());
        KeyList present = ((KeyList?[])[ReadKeyFile(plain), stored, TryParseKeys(ReadRunningCopy(credential))]).OfType<KeyList>()
            .Aggregate(KeyList.Empty, static (all, more) => all.Before(more));
        KeyList keys = place switch { KeyPlace.First => given.Before(present), KeyPlace.Last => present.Before(given), _ => given };
        Bind(credential, keys.ToFile(), keepsOld: stored is null || !keys.Includes(stored));

        string own = bound ?? $"{FileScheme}%d/{credential.Name}";
        string[] all = [.. sources.Select(source => source == plain ? own : source).Union([own])];
        _settings[MemberSettings.EncryptionKey] =
            string.Join(',', place switch { KeyPlace.First => all.Prepend(own).Distinct(), KeyPlace.Last => all, _ => [own] });
        _notes.Add($"It has {string.Join(", then ", keys.Names)}. Keep your keys elsewhere too, for joins and restores.");
        if (place == KeyPlace.First && present.Names.Length > 0 && !present.Includes(given))
            _notes.Add("Give the other members this key at once: without it, they cannot read this member's snapshots and backups.");
        if (plain is not null)
            _notes.Add($"After the restart, delete {plain[FileScheme.Length..]}.");

        static bool IsCredential(string source) => CredentialIn(source) is not null;
    }

    private KeyList? ReadKeyFile(string? source) =>
        IsFile(source) ? TryParseKeys(ReadIfThere(_settings.Service.PathOf(source![FileScheme.Length..]))) : null;

    private void SetOther(string name, byte[] secret)
    {
        static string Plain(string word) => word.Replace('_', '-').ToLowerInvariant();
        if (CredentialVariables.Names.Concat([CredentialFiles.KeyName, Password]).FirstOrDefault(known => Plain(known) == Plain(name))
            is { } meant && meant != name && !Unit.Credentials.Any(each => each.Name == name))
        {
            throw new BootException($"no setting would use a secret named {name}", $"write {meant}");
        }
        if (ServiceVariables.Has(name) && !CredentialVariables.HoldsSecret(name))
            throw new BootException($"{name} is not a secret", "write it into the member's settings");
        if (name == "VAULT_TOKEN" && _settings[MemberSettings.EncryptionKey]?.Contains("token-file=", StringComparison.Ordinal) == true)
            throw new BootException("this member reads Vault's token from a file", "first remove ?token-file= from its encryption key");
        string? setting = name == Password ? PasswordFlag : ServiceVariables.Has(name) ? name : null;
        string? present = setting is null ? null : _settings[setting];
        UnitCredential credential = Find(SystemdCredential.NameIn(present ?? "") ?? name);
        bool isNew = !Unit.Credentials.Contains(credential);
        Bind(credential, secret, keepsOld: !credential.Holds(secret));
        if (setting is not null && SystemdCredential.NameIn(present ?? "") is null)
            _settings[setting] = $"%d/{credential.Name}";
        if (setting is null && isNew)
            _notes.Add($"A setting can name it as {Unit.CredentialFolder}/{name}. Run `etcd check` after that change.");
        if (present is not null && ServiceVariables.IsPlainSecret(name, present))
            _notes.Add($"Revoke the earlier {name}: it was on the disk, where a thief can find it even after its deletion.");
    }

    private UnitCredential Find(string name)
    {
        if (name is not [not '.', ..] || !name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.'))
            throw new BootException("that is not the name of a secret", "use encryption-key, a variable, or a word of letters and digits");
        return Unit.Credentials.FirstOrDefault(each => each.Name == name) switch
        {
            { IsEncrypted: false } plain => throw new BootException(
                $"the unit loads {name} from the plain file {plain.Path}",
                $"change that file; or, to bind it, remove its LoadCredential= line with `{SystemdService.Command("edit")}`, "
                    + "and repeat this command"),
            var known => known ?? CredentialFiles.New(name),
        };
    }

    private byte[]? ReadRunningCopy(UnitCredential credential) => ReadIfThere(Path.Join(Unit.CredentialFolder, credential.Name));

    private void Bind(UnitCredential credential, byte[] secret, bool keepsOld)
    {
        byte[] bound = CredentialFiles.Encrypt(
            credential.Name, secret, usesTpm ?? credential.NeedsTpm() ?? true, "add --tpm=false, which does not protect a stolen disk");
        if (!_credentials.TryAdd(credential.Name, (credential, bound, keepsOld)))
            throw new BootException($"{credential.Name} is named twice", "give each secret once");
    }
}
