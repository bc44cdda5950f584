using System.Net.NetworkInformation;
using Etcd.App.Commands.Secret;
using Etcd.App.Commands.Service;
using Etcd.Certificates.Files;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Pki.Cluster;
using Etcd.Settings;
using Google.Protobuf;

namespace Etcd.App.Commands.Setup;

/// <summary>Adds a member's settings to its file. What the command was told replaces what the file has; that counts before the cluster's
/// settings, and those before the defaults.</summary>
internal sealed class SettingsMerge(SettingsFile file, MemberFolder folder, TpmSecrets? tpm, CommandRun run)
{
    private const string VaultToken = "VAULT_TOKEN", SessionToken = "AWS_SESSION_TOKEN";

    /// <param name="own">By flag.</param>
    public void Apply(IReadOnlyDictionary<string, string> own, ClusterSettings cluster)
    {
        Replace(own);
        foreach ((string flag, ByteString content) in cluster.Files)
        {
            if (SharedSettings.FileFlags.Contains(flag))
                AddFile(flag, content);
        }
        // A later release may share settings that this one lacks.
        foreach ((string flag, string value) in cluster.Flags.Where(each => FlagTable.Find(each.Key) is not null))
        {
            if (value.Length > 0 && !cluster.Files.ContainsKey(flag) && !own.ContainsKey(flag))
                Offer(flag, value, "the cluster's");
        }
        if (!own.ContainsKey(SharedMetricsUrls.Flag) && cluster.Flags.TryGetValue(SharedMetricsUrls.Key, out string? metrics))
            AddMetricsUrls(metrics);
        bool canAudit = SystemCryptography.Current.UsesOpenSsl;
        if (!canAudit)
            run.Note($"warning: this member cannot keep an audit log: {Ed25519Key.Unsupported}");
        foreach ((string flag, string value) in Defaults().ExceptBy(file.Values.Keys.Concat(cluster.Flags.Keys), static one => one.Flag))
        {
            if (!flag.StartsWith("audit-", StringComparison.Ordinal) || (canAudit && !file.HasEmpty("audit-log-path")))
                file.Set(flag, value);
        }
        foreach (string flag in SharedSettings.ManualFlags.Where(flag => !file.Values.ContainsKey(flag)))
        {
            if (cluster.Flags.TryGetValue(SharedSettings.ManualPrefix + flag, out string? value))
            {
                run.End(CommandOutcome.Incomplete(
                    $"the cluster has --{flag}={value}; without it this member would treat callers differently. "
                    + $"Before you start it, set that in {file.Path}, and copy any key that it names"));
            }
        }
        AddVariablesOfShell();
        BindSecretsOfShell();
        foreach ((string name, string value) in cluster.Variables.Where(each => IsNeeded(each.Key) && !file.Values.ContainsKey(each.Key)))
            file.Set(name, value);
    }

    private void Replace(IReadOnlyDictionary<string, string> own)
    {
        string[] replaced = [.. own.Where(each => file.Values.ContainsKey(each.Key) && !file.Has(each.Key, each.Value))
            .Select(static each => each.Key).Where(static flag => !flag.StartsWith("initial-cluster", StringComparison.Ordinal))];
        foreach ((string flag, string value) in own)
            file.Set(flag, value.Length > 0 ? value : null);
        if (replaced.Length > 0)
            run.Note($"note: {file.Path} gets another {string.Join(", ", replaced)}; the old lines stay as comments");
    }

    private void AddMetricsUrls(string described)
    {
        const string Flag = SharedMetricsUrls.Flag;
        if (described.Length == 0 || file.Values.ContainsKey(Flag) || file.HasEmpty(Flag))
            return;
        string urls = SharedMetricsUrls.Adapt(
            described, folder.Address, [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), .. folder.OwnPorts],
            reason => run.Note($"warning: {reason}; to monitor this member there, set {Flag} in {file.Path}"));
        if (urls.Length > 0)
            file.Set(Flag, urls);
    }

    /// <summary>A service has none of them.</summary>
    private void AddVariablesOfShell()
    {
        IReadOnlyDictionary<string, string> shell = run.Terminal.Environment;
        IReadOnlyList<string> awsLogin = OutsideService.Of(SessionToken)!.Login;
        bool isTemporary = shell.ContainsKey(SessionToken), hasLogin = awsLogin.Any(file.Values.ContainsKey);
        if (isTemporary && !hasLogin && IsNeeded(SessionToken))
            run.Note($"warning: the AWS credentials of this shell expire, so they are not copied to {file.Path}; the member needs its own");
        List<string> copied = [];
        string[] names =
        [
            .. ServiceVariables.Addresses.Concat(ServiceVariables.Paths).Concat(OutsideService.All.SelectMany(static one => one.Login))
                .Except(isTemporary ? awsLogin : [])
                .Where(name => IsNeeded(name) && !ServiceVariables.WouldMixLogins(name, file.Values.ContainsKey)),
        ];
        foreach (string name in names)
        {
            if (shell.GetValueOrDefault(name) is { Length: > 0 } value && Offer(name, ToStored(name, value), "this shell's"))
                copied.Add(Binds(name) ? $"{name} (as a credential)" : name);
        }
        if (copied.Count > 0)
            run.Note($"note: {file.Path} gets {string.Join(", ", copied)} from this shell");
    }

    private bool Binds(string variable) => tpm is not null && CredentialVariables.HoldsSecret(variable);

    private string ToStored(string variable, string value) => SystemdCredential.NameIn(value) is not null ? value
        : Binds(variable) ? TpmSecrets.ReferenceTo(variable)
        : ServiceVariables.Paths.Contains(variable) ? Path.GetFullPath(value)
        : value;

    /// <summary>It also binds those that the file already had, because the TPM may have been cleared since.</summary>
    private void BindSecretsOfShell()
    {
        Dictionary<string, string> shell = run.Terminal.Environment
            .Where(static each => each.Value.Length > 0 && SystemdCredential.NameIn(each.Value) is null).ToDictionary();
        bool IsStored(string name) => !shell.TryGetValue(name, out string? value) || file.Has(name, ToStored(name, value));
        string Remedy(string name) => Binds(name) ? ShellLine.Of($"bind it with `etcd secret set {name} -`") : "correct that line";
        foreach (string name in shell.Keys.Where(CredentialVariables.HoldsSecret).Where(IsStored))
        {
            // The secret of another login would not fit the stored key id.
            if (OutsideService.Of(name)!.Login.FirstOrDefault(part => !IsStored(part)) is { } other)
                run.Note($"note: {file.Path} keeps its login, whose {other} differs from this shell's; to change it, {Remedy(other)}");
            else
                tpm?.BindVariable(name, shell[name]);
        }
    }

    private bool IsNeeded(string variable)
    {
        string key = file.Values.GetValueOrDefault(SharedSettings.Key, "");
        if (OutsideService.Of(variable) is not { } service)
            return false;
        return service == OutsideService.Vault
            ? key.Contains(service.Scheme, StringComparison.Ordinal)
                && !(variable == VaultToken && key.Contains("token-file=", StringComparison.Ordinal))
            : file.Values.GetValueOrDefault(SharedSettings.ArchiveUrl, "").StartsWith(service.Scheme, StringComparison.OrdinalIgnoreCase);
    }

    /// <returns>False if the file has a value.</returns>
    private bool Offer(string name, string value, string whose)
    {
        bool isNew = !file.Values.ContainsKey(name);
        if (isNew)
            file.Set(name, value);
        else if (!file.Has(name, value))
            run.Note($"note: {file.Path} keeps its {name}, which differs from {whose}");
        return isNew;
    }

    private void AddFile(string flag, ByteString content)
    {
        string path = Path.Combine(folder.SharedFolder, flag), value = SharedSettings.ValueFor(flag, path);
        if (file.Values.ContainsKey(flag) && (!file.Has(flag, value) || File.Exists(path)))
            return;
        ClusterSetup.CreateFolder(folder.SharedFolder);
        AtomicFile.Write(path, content.Span, AtomicFile.PublicMode);
        file.Set(flag, value);
    }

    private (string Flag, string Value)[] Defaults() =>
    [
        ("auto-promote-learners", "true"),
        ("auto-compaction-mode", "periodic"), // Compat: Go's etcd 3.5 has no default for it in a config file.
        ("auto-compaction-retention", "1h"),
        // Peers accept a call only from an address in the caller's certificate, and a machine may have several.
        ("feature-gates", "SetMemberLocalAddr=true"),
        ("enable-grpc-gateway", "true"), // Compat: some releases switch it off when a config file does not name it.
        ("enable-v2", "false"),
        ("audit-log-path", Path.Combine(folder.LogFolder, "audit.log")),
        ("audit-log-maxbackup", "10"),
    ];
}
