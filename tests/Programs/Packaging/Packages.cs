using Etcd.TestKit;

namespace Packaging;

/// <summary>The packages of packaging/package.sh, made once for all tests, of programs that are shell scripts.</summary>
public sealed class Packages : IDisposable
{
    private readonly TempDirectory _folder = new();

    public Packages()
    {
        RealTool.Require("jq", "jq");
        RealTool.Require("rpmbuild", "rpm");
        string programs = ProgramFolder;
        Directory.CreateDirectory(programs);
        foreach (string name in Programs)
        {
            string path = Path.Combine(programs, name);
            Executable.Write(path, $$"""
                #!/bin/sh
                # GLIBC_2.17
                if [ "$1 $2" = 'check --paths' ]; then exec '{{Server}}' "$@"; fi
                case $1 in __complete) echo put ;; *) echo "{{name}} $*" ;; esac

                """);
        }
        Build([programs, Output]);
    }

    public static IReadOnlyList<string> Programs { get; } = ["etcd", "etcdctl", "etcdutl", "cfssl", "cfssljson", "cfssl-certinfo"];

    /// <summary>The real program, which reads the settings for check-data.</summary>
    public static string Server => OurProgram.Jit("etcd");

    /// <summary>packaging/ of this repository.</summary>
    public static string Sources { get; } = Path.GetFullPath(Path.Combine(Golden.Root, "..", "..", "packaging"));

    public string ProgramFolder => _folder.Combine("programs");

    public string Output => _folder.Combine("packages");

    public string Deb => Directory.GetFiles(Output, "*.deb").Single();

    /// <summary>Runs package.sh, which may take more than a minute beside other tests.</summary>
    public static void Build(string[] arguments, Dictionary<string, string>? environment = null)
    {
        environment ??= [];
        environment["ETCD_IMAGE_LIBRARIES"] = RealTool.RequireOpenSsl35(); // Without it, each build would fetch them.
        RealTool.Run(Path.Combine(Sources, "package.sh"), arguments, environment: environment, limit: TimeSpan.FromMinutes(5)).Succeeded();
    }

    /// <summary>The tarball, unpacked for one test.</summary>
    public string Unpack(TempDirectory folder)
    {
        RealTool.Run("/bin/tar", ["-xzf", Directory.GetFiles(Output, "*.tar.gz").Single(), "-C", folder.Path]).Succeeded();
        return Directory.GetDirectories(folder.Path, "etcd-*").Single();
    }

    public void Dispose() => _folder.Dispose();
}
