using System.Text;
using Etcd.Audit.Reading;
using Etcd.Audit.Writing;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Security;
using Etcd.Settings;
using Etcd.Tls;
using Kind = Etcd.Protocol.Security.DiskSecret.Types.Kind;

namespace Etcd.Hosting.Security;

/// <summary>Lists the secrets that a copy of this machine's disks would give away (docs/secure/sealed-keys.md#check). Used once.</summary>
internal sealed class DiskSecrets(ServerOptions options)
{
    private const int MaxEntries = 2000;

    /// <summary>A shorter secret could be in a file by chance.</summary>
    private const int MinSearchedBytes = 16;

    private static readonly string[] s_bucketFiles =
        ["AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AZURE_FEDERATED_TOKEN_FILE", "GOOGLE_APPLICATION_CREDENTIALS"];

    private readonly DiskFacts _facts = new() { SealsKeys = options.KeyProtection.Seals };
    private int _entries;

    /// <summary>A copy of one of these may have any name.</summary>
    private (Kind Kind, byte[] Content)[] SecretsInUse => field ??=
    [
        .. MemberFiles.KeySourceFiles(options)
            .Select(static path => (Kind.KeySource, new ScannedFile(SystemdCredential.Expand(path, Variable)).Trimmed)),
        .. ServiceVariables.Secrets.Select(static name => (KindOf(name), Encoding.UTF8.GetBytes(Variable(name)))),
    ];

    public DiskFacts Describe(TlsSettings[] sides)
    {
        AddFiles(Kind.RootKey, MemberFiles.ManagedKeys(options).Concat(MemberFiles.PathsIn(options.Member.AuthToken, "priv-key=")));
        // An adopted member's flags still name its earlier files.
        string[] tlsKeys =
        [
            .. sides.SelectMany(static tls => new[] { tls.KeyFile, tls.ClientKeyFile }), options.Discovery.KeyFile,
            options.Given.GetValueOrDefault("key-file", ""), options.Given.GetValueOrDefault("peer-key-file", ""),
        ];
        AddFiles(Kind.TlsKey, tlsKeys);
        AddFiles(Kind.AuditKey, [AuditLog.SigningKeyPath(options.Member.Audit, options.Member.AuditDirectory)]);
        AddFiles(Kind.KeyPassword, [options.KeyPasswordFile]);
        AddLogins();
        if (KeeperSetup.PkiOf(options, Logger.None) is { } pki)
        {
            AddExposedKeys(new MemberKeyFiles(pki));
            AddStrayKeys(Path.GetDirectoryName(pki.CaDirectory)!, isRecursive: true);
        }
        foreach (string file in new[] { options.ConfigFile, "/etc/default/etcd" }.Where(File.Exists).Where(IsOnDisk))
            AddStrayFile(Path.GetFullPath(file));
        foreach (string folder in tlsKeys.Where(static path => path.Length > 0).Select(FileReplacement.FolderOf).Distinct())
            AddStrayKeys(folder, isRecursive: false);
        if (options.Member.Audit.SealsNames)
            AddPlainAuditFiles(Path.GetFullPath(options.Member.Audit.Path));
        string[] swaps = new ScannedFile("/proc/swaps").Text.Trim().Split('\n')[1..];
        if (swaps.Any(static line => !line.Contains("zram", StringComparison.Ordinal)))
            Add(Kind.Unknown, "the swap space");
        return _facts;
    }

    private static string Variable(string name) => Environment.GetEnvironmentVariable(name) ?? "";

    private static Kind KindOf(string secret) => OutsideService.Of(secret) == OutsideService.Vault ? Kind.KeySource : Kind.BucketLogin;

    private static bool IsOnDisk(string path) =>
        (FileStatus.Read(path) is { } status ? !status.IsStream : !Os.IsUnix && Path.Exists(path)) && !MemoryFiles.Has(path);

    private static bool IsProtected(string path) => new ScannedFile(path).IsProtected;

    /// <summary>False if the member cannot tell. The unit gives it other folders for homes and temporary files.</summary>
    private static bool IsGone(string path)
    {
        try
        {
            File.GetAttributes(path);
            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            bool isHidden = Variable("NOTIFY_SOCKET").Length > 0
                && path.Split('/') is ["", "home" or "root" or "tmp", ..] or ["", "var", "tmp", ..];
            return failure is FileNotFoundException or DirectoryNotFoundException && !isHidden;
        }
    }

    /// <summary>Files from before the member sealed its names. Such lines are at the start of a file.</summary>
    private void AddPlainAuditFiles(string current)
    {
        const int SearchedLines = 100;
        string folder = Path.GetDirectoryName(current)!;
        try
        {
            foreach (string path in Directory.GetFiles(folder, $"{Path.GetFileNameWithoutExtension(current)}*").Where(IsOnDisk))
            {
                var file = new AuditFile(path, () => File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
                if (file.Read().Take(SearchedLines).Any(static each => each.Line is { } line && (line.Keys.Any() || line.Text("user") != "")))
                    Add(Kind.Unknown, $"{path} (it has names in plain text; move it to another machine)");
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Add(Kind.Unknown, folder);
        }
    }

    private void AddLogins()
    {
        AddFiles(Kind.KeySource, MemberFiles.KeySourceFiles(options).Append(Variable("VAULT_CLIENT_KEY")));
        if (options.EncryptionKey.Contains("pin-value=", StringComparison.Ordinal))
            Add(Kind.KeySource, "the PIN in its settings");
        string[] inHome = [".aws/credentials", ".config/gcloud/application_default_credentials.json"];
        AddFiles(Kind.BucketLogin, s_bucketFiles.Select(Variable).Concat(inHome.Select(static file => Path.Join(Variable("HOME"), file))));
        string awsConfig = Variable("AWS_CONFIG_FILE") is [_, ..] named ? named : Path.Join(Variable("HOME"), ".aws/config");
        if (IsOnDisk(awsConfig) && ServiceVariables.FindSecretsIn(new ScannedFile(awsConfig).Text).Any())
            Add(Kind.BucketLogin, awsConfig);
        // Whatever has set a variable will set it again after a reboot, so it counts as stored.
        foreach (string name in ServiceVariables.Secrets.Where(static name => Variable(name).Length > 0))
        {
            if (CredentialVariables.ReferenceOf(name) is { } credential)
                AddFiles(KindOf(name), [credential]);
            else
                Add(KindOf(name), $"{name} in its settings");
        }
    }

    private void AddFiles(Kind kind, IEnumerable<string> paths)
    {
        foreach (string given in paths.Where(static path => path.Length > 0))
        {
            string path = Path.GetFullPath(SystemdCredential.Expand(given, Variable));
            if (IsOnDisk(path) && !IsProtected(path))
                Add(kind, path);
            else if (Path.GetDirectoryName(path) == Variable(SystemdCredential.FolderVariable) && !IsProtected(path))
                AddCredential(kind, path);
        }
    }

    /// <summary>The credential itself is in memory. What counts is the file that systemd loads.</summary>
    private void AddCredential(Kind kind, string path)
    {
        UnitCredential? source = UnitCredential.FindOwn(Path.GetFileName(path));
        if (source?.NeedsTpm() is not { } needsTpm)
            Add(Kind.Unknown, source?.Path ?? $"the source of {path}");
        else if (!needsTpm && !MemoryFiles.Has(source.Path))
            Add(kind, source.Path);
    }

    private void AddExposedKeys(MemberKeyFiles keys)
    {
        try
        {
            Array.ForEach(keys.Exposed.Among(keys.Paths), path => Add(Kind.ExposedKey, Path.GetFullPath(path)));
        }
        catch (PkiException)
        {
            Add(Kind.Unknown, keys.Exposed.ListFile);
        }
    }

    /// <summary>Copies, the files of an earlier member, and those that were issued for a client.</summary>
    private void AddStrayKeys(string folder, bool isRecursive)
    {
        if (!IsOnDisk(folder) || folder == Path.GetFullPath(options.Member.MemberDirectory) || Path.GetFileName(folder) == "lost+found")
            return;
        try
        {
            foreach (string path in Directory.EnumerateFileSystemEntries(folder).Order(StringComparer.Ordinal).Where(IsOnDisk))
            {
                if (++_entries > MaxEntries)
                    throw new IOException("too many files");
                if (!Directory.Exists(path))
                    AddStrayFile(path);
                else if (isRecursive)
                    AddStrayKeys(path, isRecursive);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Add(Kind.Unknown, folder);
        }
    }

    private void AddStrayFile(string path)
    {
        var file = new ScannedFile(path);
        if (PlainKeyNotes.IsNote(path) && file.Text.Trim() is [_, ..] key && !IsGone(key))
            Add(Kind.StrayKey, $"{key}; when it is gone, delete {path}");
        foreach (string name in ServiceVariables.FindSecretsIn(file.Text))
            Add(KindOf(name), $"{name} in {path}");
        if (file.Contains("pin-value="u8))
            Add(Kind.KeySource, $"a PIN in {path}");
        if (file.Contains("ETCDCTL_PASSWORD="u8) || (file.LooksLikeAKey && !file.IsProtected))
            Add(Kind.StrayKey, path);
        foreach ((Kind kind, _) in SecretsInUse.Where(secret => secret.Content.Length >= MinSearchedBytes && file.Contains(secret.Content)))
            Add(kind, path);
        if (file.Doubt is { } doubt && !IsOwnFile(path))
            Add(Kind.Unknown, $"{path} ({doubt})");
    }

    /// <summary>The audit log with its older parts, and revocation lists, are known to hold no secret.</summary>
    private bool IsOwnFile(string path) =>
        new[] { options.Member.AuditDirectory, options.Member.Audit.Path }
            .Concat([options.ClientTls.Settings.CrlFile, options.PeerTls.Settings.CrlFile])
            .Any(own => own.Length > 0 && path.StartsWith(Path.ChangeExtension(Path.GetFullPath(own), null), StringComparison.Ordinal));

    private void Add(Kind kind, string place)
    {
        if (!_facts.Secrets.Any(known => known.Place == place))
            _facts.Secrets.Add(new DiskSecret { Kind = kind, Place = place });
    }
}
