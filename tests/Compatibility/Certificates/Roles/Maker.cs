using Etcd.TestKit;

namespace Certificates.Roles;

/// <summary>The programs of one release, ours or Go's.</summary>
/// <param name="Folder">Has <c>etcd</c> and <c>etcdctl</c>.</param>
/// <param name="Release">Null for ours.</param>
/// <param name="GoVersion">The version of Go that built it, which decides how it reads certificates.</param>
internal sealed record Maker(string Folder, Version? Release, Version? GoVersion)
{
    /// <summary>The current defaults. Debian builds without a module file, so its programs keep those of Go 1.20.</summary>
    public const string GoDefaults = "x509negativeserial=0,rsa1024min=1,x509rsacrt=1,tlssha1=0,tlsrsakex=0,tls3des=0,urlstrictcolons=1";

    public static Maker Ours => new(Path.GetDirectoryName(OurProgram.Native("etcd"))!, null, null);

    /// <summary>The newest comes first.</summary>
    public static Maker[] Theirs => field ??= Environment.GetEnvironmentVariable("THEIRS") is { Length: > 0 } given
        ? [OfGo(given)]
        : [OfGo(RealTool.RequireEtcd35("etcd")), OfGo(RealTool.Require("etcd", "etcd-server"))];

    public string Program(string name) => Release is null ? OurProgram.Native(name) : Path.Combine(Folder, name);

    public override string ToString() => Release is null ? "ours" : $"etcd {Release} (Go {GoVersion})";

    private static Maker OfGo(string etcd)
    {
        string[] words = RealTool.Run(etcd, ["--version"]).Output.Split(' ', '\n', '-');
        return new Maker(
            Path.GetDirectoryName(etcd)!, Version.Parse(words[2]),
            Version.Parse(words.First(static word => word.StartsWith("go1.", StringComparison.Ordinal))[2..]));
    }
}
