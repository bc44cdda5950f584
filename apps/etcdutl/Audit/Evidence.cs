using System.Collections.Concurrent;
using System.Globalization;
using Etcd.Archive;
using Etcd.Audit;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Restoring;
using Etcd.Settings;

namespace Etcdutl.Audit;

/// <summary>The keys and checkpoints from elsewhere with which an audit log is compared.</summary>
internal sealed class Evidence(IReadOnlyList<string> publicKeys, IObjectStore? archive, AuditLine? local) : IDisposable
{
    public const string FlagNames = "--archive-url, --checkpoint or --public-key";

    private const int ParallelReads = 16;

    private readonly ConcurrentQueue<AuditLine> _kept = [];

    /// <summary>The archive's checkpoints that are not read yet.</summary>
    private readonly List<(string Chain, string Name)> _older = [];

    public bool IsEmpty => publicKeys.Count == 0 && _kept.IsEmpty;

    public bool HasCheckpoints => archive is not null || !_kept.IsEmpty;

    /// <summary>Why the end of a chain that has no checkpoint here cannot be checked.</summary>
    public string WhyNoCheckpoint => archive is not null
        ? "the archive has no checkpoint of this chain. A new or restored member copies its first one once it has a timeline there"
        : _kept.IsEmpty ? "only --archive-url or --checkpoint can show that it was cut off"
        : "the files of --checkpoint have no checkpoint of this chain";

    public static Flag[] Flags() =>
    [
        Flag.Text("archive-url", "", "The members' archive, whose checkpoints give their keys and show a log that was cut or rewritten"),
        Flag.List("checkpoint", "", "Files with checkpoints that were kept elsewhere, such as DATA-DIR/audit/checkpoint"),
        Flag.List("public-key", "", "The members' public keys, in hex, as they log them at their start"),
    ];

    /// <summary>Before the log is read: a checkpoint that is newer than the reading would look like a cut end.</summary>
    public static async Task<Evidence> OpenAsync(Invocation invocation)
    {
        IReadOnlyList<string> keys = invocation.Flags.List("public-key"), files = invocation.Flags.List("checkpoint");
        bool hasArchive = invocation.Flags.IsChanged("archive-url");
        if (hasArchive || keys.Count + files.Count > 0)
            SignatureSupport.Require();
        if (keys.FirstOrDefault(static key => key.Length != 2 * Ed25519Key.KeyBytes || !key.All(char.IsAsciiHexDigit)) is { } wrong)
            throw CommandRun.BadArguments($"--public-key {wrong} is not 64 hex digits");
        // An unset variable in a script must not pass for evidence.
        foreach (string flag in ((string[])["public-key", "checkpoint"]).Where(invocation.Flags.IsChanged))
        {
            if (invocation.Flags.List(flag) is [] or [""])
                throw CommandRun.BadArguments($"--{flag} is empty");
        }
        string url = hasArchive ? invocation.Flags.Text("archive-url") : "";
        LocalMember.UseVariables(hasArchive ? LocalMember.FindWriterOf(url, invocation.Terminal)?.Variables : null, invocation.Terminal);
        var evidence = new Evidence(keys, hasArchive ? CommandStores.Open(url, invocation.Terminal) : null, ReadLocal(invocation.Terminal));
        try
        {
            foreach (string path in files)
                evidence.Keep(InputLimit.Settings.Read(path), path);
            await evidence.ReadNewestAsync(invocation.Interrupted);
            return evidence;
        }
        catch
        {
            evidence.Dispose();
            throw;
        }
    }

    /// <summary>Reads every kept checkpoint that belongs among the lines. The newest alone would accept a log that was set back.</summary>
    public async Task<Verification> ConcludeAsync(ChainVerifier verifier, CancellationToken cancellationToken)
    {
        var firstOf = verifier.Chains.ToDictionary(static chain => chain.First.Chain, static chain => chain.FirstSequence);
        await Parallel.ForEachAsync(
            _older.Where(each => firstOf.TryGetValue(each.Chain, out long first)
                && long.TryParse(each.Name, CultureInfo.InvariantCulture, out long sequence) && sequence >= first - 1),
            new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellationToken },
            async (each, token) => await TryReadAsync(each.Chain, each.Name, token));
        return verifier.Conclude(publicKeys, [.. _kept], local);
    }

    public void Dispose() => archive?.Dispose();

    /// <returns>The last checkpoint of the member on this machine; null if there is none that this user can read.</returns>
    private static AuditLine? ReadLocal(Terminal terminal)
    {
        if (!Ed25519Key.IsSupported || LocalMember.Find(terminal)?[MemberSettings.DataDirectory] is not { } data)
            return null;
        try
        {
            ReadOnlySpan<byte> content = SmallFile.Read(Path.Combine(data, "audit", "checkpoint"), ArchivedCheckpoints.MaxBytes, out _);
            return AuditLine.Parse(content.TrimEnd((byte)'\n')) is { IsCheckpoint: true } line && line.HasValidSignature() ? line : null;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private async Task ReadNewestAsync(CancellationToken cancellationToken)
    {
        if (archive is null)
            return;
        bool hasAny = false;
        foreach (string chain in await archive.ListAsync(ArchivedCheckpoints.Root, cancellationToken))
        {
            bool hasNewest = false;
            foreach (string name in (await archive.ListAsync(ArchivedCheckpoints.FolderOf(chain), cancellationToken)).Reverse()
                .Where(static name => name.All(char.IsAsciiDigit)))
            {
                if (hasNewest)
                    _older.Add((chain, name));
                else
                    hasAny |= hasNewest = await TryReadAsync(chain, name, cancellationToken);
            }
        }
        if (!hasAny)
        {
            throw new AuditException(
                $"{archive.Url} holds no audit checkpoint", "use the --archive-url of members that run with --audit-log-path");
        }
    }

    /// <returns>False if the member has replaced it since the listing.</returns>
    private async Task<bool> TryReadAsync(string chain, string name, CancellationToken cancellationToken)
    {
        string path = $"{ArchivedCheckpoints.FolderOf(chain)}/{name}";
        if (await archive!.ReadAsync(path, ArchivedCheckpoints.MaxBytes, cancellationToken) is not { } bytes)
            return false;
        Keep(bytes, $"{archive.Url}/{path}");
        return true;
    }

    private void Keep(ReadOnlySpan<byte> content, string source)
    {
        content = content[(content.StartsWith("\ufeff"u8) ? 3 : 0)..].Trim("\r\n "u8);
        foreach (Range each in content.Split((byte)'\n'))
        {
            if (AuditLine.Parse(content[each].Trim("\r "u8)) is not { IsCheckpoint: true } line || !line.HasValidSignature())
                throw new AuditException($"{source} is not a checkpoint with a valid signature", "use an unchanged copy of signed lines");
            _kept.Enqueue(line);
        }
    }
}
