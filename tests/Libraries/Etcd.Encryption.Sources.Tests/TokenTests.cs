using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Etcd.Foundation.Platform;
using Etcd.TestKit;

namespace Etcd.Encryption.Sources.Tests;

[SystemTest]
public sealed partial class TokenTests : SourceTests
{
    private const string Pin = "s3cret";

    private static readonly string s_settings = Path.Combine(Path.GetTempPath(), $"etcd-test-softhsm-{Guid.NewGuid():N}.conf");

    /// <summary>One test, because the library reads its settings once in a process.</summary>
    [Fact]
    public void SoftHsm_KeysAndMistakes_WrapsOrSaysWhatIsWrong()
    {
        string tool = RealTool.Require("softhsm2-util", "softhsm2");
        File.WriteAllText(s_settings, $"directories.tokendir = {Folder.Path}\nlog.level = ERROR\n");
        try
        {
            void Run(params string[] arguments) => RealTool.Run(
                tool, [.. arguments, "--pin", Pin], environment: new Dictionary<string, string> { ["SOFTHSM2_CONF"] = s_settings })
                .Succeeded();
            const string Absent = "pkcs11:object=etcd?module-path=/usr/lib/softhsm/libsofthsm2.so";
            AssertFails(KeyError.Unavailable, "sees no token", () => Create(Absent));
            Run("--init-token", "--free", "--label", "our token", "--so-pin", "0815");
            foreach ((string label, string id) in new[] { ("etcd", "f1"), ("other", "02") })
            {
                File.WriteAllBytes(Folder.Combine("aes"), SHA256.HashData(Convert.FromHexString(id)));
                Run("--import", Folder.Combine("aes"), "--aes", "--token", "our token", "--label", label, "--id", id);
            }
            UseKeys();
        }
        finally
        {
            File.Delete(s_settings);
        }
    }

    /// <summary>Before any thread runs: the library asks the C library, whose environment is not thread-safe.</summary>
    [ModuleInitializer]
    internal static void NameSettings()
    {
        if (Os.IsUnix)
            _ = setenv("SOFTHSM2_CONF", s_settings, overwrite: 1);
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int setenv(string name, string value, int overwrite);

    private void UseKeys()
    {
        string pinFile = Write("pin", Pin + "\r\n");
        string Source(string path, string? pin = null) =>
            $"pkcs11:{path}?module-path=/usr/lib/softhsm/libsofthsm2.so&{pin ?? $"pin-source={pinFile}"}";

        DataKey key = Create(Source("token=our%20token;object=etcd"));
        Assert.Equal(key.Envelope.KeyNames, Create(Source("id=%f1")).Envelope.KeyNames);
        AssertOpens(Source("id=%f1", $"pin-value={Pin}"), key);
        AssertOpens($"{Source("object=other")},{Source("object=etcd")}", key);
        Assert.Equal("pkcs11:object=etcd", Sources.Open(Source("object=etcd", $"pin-value={Pin}")).Location);
        AssertFails(KeyError.Wrong, "pkcs11:kcv=", () => AssertOpens(Source("object=other"), key));
        AssertFails(KeyError.Invalid, "there is no secret key", () => Create(Source("object=typo")));
        AssertFails(KeyError.Invalid, ": our token", () => Create(Source("token=typo;object=etcd")));
        AssertFails(KeyError.Invalid, "wrong PIN", () => Create(Source("object=etcd", $"pin-value={Pin}2")));
        AssertFails(KeyError.Invalid, "without a PIN", () => Create(Source("object=etcd", "")));
    }
}
