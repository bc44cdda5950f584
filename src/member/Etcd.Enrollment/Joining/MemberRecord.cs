using System.Globalization;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Joining;

internal enum MemberStage
{
    /// <summary><c>etcd init</c> or <c>etcd join</c> has not finished.</summary>
    Preparing,

    /// <summary>The first member of a cluster, which has not served yet. No other stage may begin an empty cluster.</summary>
    Founding,

    /// <summary>A learner that has been added and has not served yet.</summary>
    Joining,

    /// <summary>It has served, so an empty data directory is a loss.</summary>
    Running,

    /// <summary>It has lost its log, and has a token to replace itself.</summary>
    Rejoining,
}

/// <summary>What a member must still know when its data directory is gone (docs/formats/joining.md#memberstate).</summary>
/// <param name="Peers">Peer URLs of the other members.</param>
internal sealed record MemberRecord(MemberStage Stage, ulong Id, IReadOnlyList<string> Peers)
{
    private const string FileName = "member.state", Magic = "etcd-member", Version = "1", End = "end";

    private static readonly string[] s_stages = ["preparing", "founding", "joining", "running", "rejoining"];

    /// <summary>While rejoining, the token. Otherwise what lets an <c>etcd join</c> be repeated, if one is under way.</summary>
    public string Secret { get; init; } = "";

    /// <summary>Beside the peer certificate: the member can write there, and it is not part of the data.</summary>
    public static string PathBeside(string peerCertificate) =>
        Path.Combine(Path.GetDirectoryName(Path.GetFullPath(peerCertificate))!, FileName);

    /// <returns>Null if there is no such file.</returns>
    /// <exception cref="PkiException">It cannot be read.</exception>
    public static MemberRecord? Read(string path, ManagedFiles files) => files.Exists(path) ? Parse(files.ReadText(path), path) : null;

    /// <exception cref="PkiException">It is damaged, or of a later version.</exception>
    public static MemberRecord Parse(string text, string path)
    {
        const StringSplitOptions Tidy = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;
        string[][] lines = [.. text.Split('\n', Tidy).Select(static line => line.Split(' ', 2, Tidy))];
        if (lines is [[Magic, not Version and var version], ..])
            throw new PkiException($"{path} has format version {version}, and this release reads version {Version}");
        if (lines is not [[Magic, Version], ["stage", var stage], ["id", var hex], .. var rest, [End]] || !s_stages.Contains(stage)
            || !ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
            || !rest.All(static line => line is ["peer" or "secret", _]))
        {
            throw new PkiException($"{path} is cut off or damaged");
        }
        return new MemberRecord((MemberStage)Array.IndexOf(s_stages, stage), id, [.. ValuesOf("peer")])
        {
            Secret = ValuesOf("secret").FirstOrDefault(""),
        };

        IEnumerable<string> ValuesOf(string key) => rest.Where(line => line[0] == key).Select(static line => line[1]);
    }

    public MemberRecord WithoutToken() => this with { Stage = MemberStage.Running, Secret = "" };

    public string ToText() => $"{Magic} {Version}\nstage {s_stages[(int)Stage]}\nid {Id:x}\n"
        + string.Concat(Peers.Select(static url => $"peer {url}\n")) + (Secret.Length > 0 ? $"secret {Secret}\n" : "") + $"{End}\n";

    /// <remarks>The files of an unfinished set-up still belong to root, and a service that starts meanwhile must learn why.</remarks>
    /// <exception cref="PkiException">It cannot be written; nothing has changed.</exception>
    public void Write(string path, ManagedFiles files) =>
        files.Write(path, ToText(), Stage == MemberStage.Preparing && Secret.Length == 0 ? AtomicFile.PublicMode : AtomicFile.KeyMode);

    /// <summary>Leaves the secret out.</summary>
    public override string ToString() => $"{Stage} {Id:x}";
}
