using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Server.Repairing;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Says why a member does not start on its files, and what to do.</summary>
internal static class StartRejection
{
    /// <returns>Null unless the problem comes from the disk or the keys.</returns>
    public static BootException? Explain(Exception problem, IFileSystem files, MemberOptions options) => problem switch
    {
        KeyException key => new BootException(key.Message, key.Fix, cause: key),
        CorruptException damage when OwnLog.IsHitBy(damage) =>
            new LostLogException(damage.Message, $"{damage.File} is damaged: {Replacement.GeneralFix(options)}", cause: damage),
        CorruptException damage => FoundDamage.Of(damage, options).Reject(Replacement.GeneralFix(options)),
        BackendLockedException or WalException { Error: WalError.Locked } =>
            new BootException(problem.Message, DirectoryOwner.Fix(null), cause: problem),
        WalException => new LostLogException(
            problem.Message, $"files of the write-ahead log are missing; put them back, or {Replacement.GeneralFix(options)}",
            cause: problem),
        IOException or UnauthorizedAccessException => DataDirectory.Refused(files, options, problem),
        _ => null,
    };

    /// <summary>Go's etcd starts without the log, acknowledges writes that have no effect, and then rejects the right log, too.</summary>
    public static LostLogException OfLostLog(StartSurvey survey, DamageMarks marks, MemberOptions options)
    {
        string replace = Replacement.GeneralFix(options);
        if (survey.Log == LogState.Short)
        {
            return new LostLogException(
                "the write-ahead log lacks entries that this member has acknowledged",
                $"{replace}. If you have put its newest files back, delete {marks.LostEntriesPath}. "
                    + "If it is the only survivor, `etcdutl recover` or one start with --force-new-cluster keeps what it has");
        }
        string find = options.WalDirectory.Length > 0
            ? "name the folder that holds this member's *.wal files in --wal-dir"
            : "start it with the --wal-dir (or ETCD_WAL_DIR) of its earlier starts, or of its restore";
        return new LostLogException(
            survey.AppliedIndex > 0 ? HasNoLog(options) : $"this member has run, and {options.DataDirectory} is empty",
            $"{find}; if the log is lost, {replace}");
    }

    public static BootException OfMisplacedLog(MemberOptions options)
    {
        (string usual, string wanted) = (StartSurvey.UsualLogDirectory(options), options.WalDirectory);
        return new BootException(
            HasNoLog(options),
            $"its log is in {usual}: start without --wal-dir, or move it "
                + ShellLine.Of($"(mkdir -p {wanted:path} && mv {usual:path}/*.wal {wanted:path})"));
    }

    private static string HasNoLog(MemberOptions options) =>
        $"{options.DatabasePath} belongs to a member that has run before, and {options.LogDirectory} has no write-ahead log";
}
