using System.Text.Encodings.Web;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Protocol.Encrypting;

namespace Etcdctl.Commands.Encryption;

/// <summary>The members' states as text or JSON.</summary>
internal sealed class EncryptionReport(IReadOnlyList<MemberEncryption> members)
{
    private const int MostFilesShown = 5;

    /// <summary>Members with different keys cannot open each other's snapshots and backups.</summary>
    public CommandOutcome Outcome => members.Any(static member => member.State != EncryptionState.Done) ? CommandOutcome.Failed()
        : members.DistinctBy(static member => (member.Status!.KeyName, member.Status.RecoveryKeyName)).Skip(1).Any()
            || members.Any(static member => member.Status!.ArchiveHasPlainData || member.Status.ArchiveIsUnread)
            ? CommandOutcome.Incomplete()
        : CommandOutcome.Done;

    public string WarningLines => string.Concat(Warnings.Select(static warning => $"warning: {warning}\n"));

    private IEnumerable<string> Warnings
    {
        get
        {
            EncryptionStatusResponse[] encrypting = [.. members.Select(static member => member.Status).OfType<EncryptionStatusResponse>()
                .Where(static status => status.Location.Length > 0)];
            if (encrypting.DistinctBy(static status => status.KeyName).Skip(1).Any())
                yield return "the members have different keys; each needs the others' keys to open their snapshots, so give all the same";
            if (encrypting.DistinctBy(static status => status.RecoveryKeyName).Skip(1).Any())
                yield return "the members have different recovery keys, so one of them does not open every backup; give all the same";
            if (encrypting.Length > 0 && members.Any(static member => member.State is EncryptionState.Off or EncryptionState.Unsupported))
                yield return "a member that does not encrypt keeps all data readable, and cannot catch up from another member's snapshot";
            if (encrypting.Any(static status => status.ArchiveHasPlainData))
            {
                yield return "the archive holds readable data from before encryption, until --archive-retention deletes it; "
                    + "a bucket with versioning keeps it even then";
            }
            else if (encrypting.Any(static status => status.ArchiveIsUnread))
            {
                yield return "not checked yet: whether the archive holds readable data from before encryption";
            }
        }
    }

    public string ToText(DateTimeOffset now) =>
        string.Concat(members.SelectMany(member => Describe(member, now)).Select(static line => line + "\n")) + WarningLines;

    public string ToJson() => JsonOutput.Line(json =>
    {
        json.WriteBoolean("done", Outcome.Ending == Ending.Done);
        json.WriteObjects("members", members, member => Write(json, member));
        json.WriteStrings("warnings", Warnings);
    }, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);

    private static IEnumerable<string> Describe(MemberEncryption member, DateTimeOffset now)
    {
        yield return member.Summary + (member is { State: EncryptionState.Done, Status.ArchiveHasPlainData: true }
            ? ", except for the archive"
            : "");
        if (member.Status is not { Location.Length: > 0 } status)
            yield break;
        yield return $"  key           {status.KeyName}{(status.Location == status.KeyName ? "" : $" from {status.Location}")}";
        yield return $"  recovery key  {(status.RecoveryKeyName.Length > 0 ? status.RecoveryKeyName : "none")}";
        yield return $"  data key      {status.DataKeyId}, {Age(now - DateTimeOffset.FromUnixTimeMilliseconds(status.DataKeyCreated))} old";
        if (status.PlainFiles.Count > 0)
            yield return $"  plain         {Some(status.PlainFiles)}";
        if (status.OldKeyFiles.Count > 0)
            yield return $"  old data key  {Some(status.OldKeyFiles)}";
        if (status.Problem.Length > 0)
            yield return $"  problem       {status.Problem}\n  fix           {status.Fix}";
    }

    private static string Some(IReadOnlyList<string> files) =>
        string.Join(", ", files.Take(MostFilesShown)) + (files.Count > MostFilesShown ? $" and {files.Count - MostFilesShown} more" : "");

    private static string Age(TimeSpan age) => age switch
    {
        { TotalDays: >= 2 } => $"{age.Days} days",
        { TotalHours: >= 2 } => $"{(int)age.TotalHours} h",
        { TotalMinutes: >= 2 } => $"{(int)age.TotalMinutes} min",
        _ => $"{Math.Max((long)age.TotalSeconds, 0)} s", // The member's clock may be ahead.
    };

    private static void Write(Utf8JsonWriter json, MemberEncryption member)
    {
        json.WriteString("name", member.Name);
        json.WriteString("id", $"{member.Id:x}");
        json.WriteString("state", member.State.ToString().ToLowerInvariant());
        WriteUnlessEmpty("problem", member.Failure ?? member.Status?.Problem);
        if (member.Status is { Location.Length: > 0 } status)
        {
            WriteUnlessEmpty("fix", status.Fix);
            json.WriteString("key", status.KeyName);
            json.WriteString("location", status.Location);
            WriteUnlessEmpty("recoveryKey", status.RecoveryKeyName);
            json.WriteString("dataKey", status.DataKeyId);
            json.WriteString("dataKeyCreated", DateTimeOffset.FromUnixTimeMilliseconds(status.DataKeyCreated).UtcDateTime);
            json.WriteStrings("plainFiles", status.PlainFiles);
            json.WriteStrings("oldKeyFiles", status.OldKeyFiles);
        }

        void WriteUnlessEmpty(string name, string? value)
        {
            if (!string.IsNullOrEmpty(value))
                json.WriteString(name, value);
        }
    }
}
