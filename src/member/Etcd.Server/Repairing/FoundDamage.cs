using Etcd.Foundation;
using Etcd.Protocol.Wire;
using Etcd.Server.Boot;

namespace Etcd.Server.Repairing;

/// <summary>What is wrong with the database or the .snap file of a starting member.</summary>
/// <param name="Error">etcd's text where etcd has one.</param>
/// <param name="BeforeFix">The words with which a rejection begins its fix.</param>
internal sealed record FoundDamage(DamageKind Kind, string Error, string BeforeFix = "", int ExitCode = 1, Exception? Cause = null)
{
    /// <summary>Only bad bytes are damage. A failed invariant is a bug of this program, and must not cost a healthy database.</summary>
    public static bool IsRepairable(Exception problem) =>
        problem is WireFormatException || (problem is CorruptException corrupt && !OwnLog.IsHitBy(corrupt));

    public static FoundDamage Of(Exception problem, MemberOptions options) =>
        new(DamageKind.Certain, problem.Message, $"{(problem as CorruptException)?.File ?? options.DatabasePath} is damaged: ", 1, problem);

    /// <summary>Compat: etcd panics without its database.</summary>
    public static FoundDamage OfMissingDatabase(ulong startIndex, string reason) => new(
        DamageKind.Certain,
        "failed to recover v3 backend from snapshot: failed to find database snapshot file (snap: snapshot file doesn't exist)",
        $"{reason}, and the log begins at index {startIndex}; put the file back if you have it. Otherwise: ", ExitCode: 2);

    public static FoundDamage OfLostV2Keys(MemberOptions options, DamageMarks marks) => new(
        DamageKind.Certain,
        $"the .snap files in {options.SnapDirectory} are lost or damaged, and with them the keys of the v2 API",
        $"put them back; or, if no member needs those keys, delete {marks.V2KeysPath}; or: ");

    public BootException Reject(string fix) => new(Error, BeforeFix + fix, ExitCode, Cause);
}
