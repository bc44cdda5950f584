using System.Globalization;
using Etcd.TestKit;

namespace Documents;

/// <summary>Where the files of the documents really lie: their folders are moved below one of the test's own.</summary>
internal sealed class Paths(string root)
{
    private static readonly string s_repository = Path.GetFullPath(Path.Combine(Golden.Root, "..", ".."));
    private static readonly string s_here = Path.Combine(s_repository, "tests", "Manual/Documents");

    public static string Documents { get; } = Path.Combine(s_here, "documents");

    public static string Guide(string page) => Path.Combine(s_repository, "docs", page);

    /// <summary>Transcripts in the order of their names.</summary>
    public static IEnumerable<string> Transcripts => Directory.GetFiles(Path.Combine(s_here, "transcripts"), "*.txt").Order(StringComparer.Ordinal);

    /// <summary><c>PATH</c> with our programs before the machine's.</summary>
    public static string OurPrograms { get; } = string.Join(
        ':',
        ((string[])[OurProgram.Native("etcd"), OurProgram.Native("etcdctl"), OurProgram.Jit("cfssl"), OurProgram.Jit("cfssljson")])
            .Select(Path.GetDirectoryName).Append(MachinePrograms));

    /// <summary>A text of a document with its absolute paths moved. Certificates are the same on every machine, data is not.</summary>
    public string Move(string text, int machine)
    {
        string own = Machine(machine);
        return text
            .Replace("/path/to/", $"{root}/path/to/", StringComparison.Ordinal)
            .Replace("/etc/etcd/ssl", $"{root}/etc/etcd/ssl", StringComparison.Ordinal)
            .Replace("/etc/etcd/etcd.conf", $"{own}/etcd.conf", StringComparison.Ordinal)
            .Replace("/var/lib/etcd", $"{own}/var/lib/etcd", StringComparison.Ordinal)
            .Replace("/usr/bin/etcd", "etcd", StringComparison.Ordinal)
            .Replace("documents/", $"{Documents}/", StringComparison.Ordinal);
    }

    /// <summary>A fresh working directory on a machine for one transcript.</summary>
    public string Work(int machine, string transcript)
    {
        Directory.CreateDirectory($"{root}/path/to");
        Directory.CreateDirectory($"{root}/etc/etcd/ssl");
        Directory.CreateDirectory($"{Machine(machine)}/var/lib/etcd");
        return Directory.CreateDirectory(Path.Combine(Machine(machine), transcript)).FullName;
    }

    private string Machine(int machine) => string.Create(CultureInfo.InvariantCulture, $"{root}/machine{machine}");

    public const string MachinePrograms = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
}
