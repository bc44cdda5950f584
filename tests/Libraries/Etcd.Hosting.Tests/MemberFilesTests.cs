using Etcd.Hosting.Configuration;
using Etcd.Hosting.Security;
using Etcd.Protocol.Security;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class MemberFilesTests
{
    [Fact]
    [OnlyOn(OsKind.Unix, "file modes and owners")]
    public void Describe_ListsEverySecretAsAKey()
    {
        using var folder = new TempDirectory();
        string[] secrets =
        [
            "ca/ca-key.pem", "ca/kept-ca-key.pem", "ca/peer-ca-key.pem", "ca/rotation.pem", "client/client-key.pem",
            "data/audit/signing.key", "key", "pin", "token",
        ];
        foreach (string path in secrets.Append("ca/ca.pem").Select(name => folder.Combine(name)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "");
        }
        ServerOptions options = CommandLine.Parse(
            [$"--data-dir={folder.Combine("data")}", $"--audit-log-path={folder.Combine("audit.log")}"],
            new Dictionary<string, string>(StringComparer.Ordinal)).Options;
        options.CaDir = folder.Combine("ca");
        options.EncryptionKey = $"file:{folder.Combine("key")},vault:transit/etcd?token-file={folder.Combine("token")},"
            + $"pkcs11:token=t;object=k?module-path=m&pin-source={folder.Combine("pin")}";

        IEnumerable<string> keys = MemberFiles.Describe(options, []).Where(static file => file.Kind == FileFacts.Types.Kind.Key)
            .Select(file => Path.GetRelativePath(folder.Path, file.Path));

        Assert.Equal(secrets, keys.Order(StringComparer.Ordinal));
    }
}
