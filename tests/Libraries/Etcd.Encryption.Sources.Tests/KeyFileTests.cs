using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Encryption.Sources.Files;
using Etcd.TestKit;

namespace Etcd.Encryption.Sources.Tests;

public sealed class KeyFileTests : SourceTests
{
    private const string Hex = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
    private const string Base64 = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
    private const string Other = "ff0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";

    private static readonly string s_private = PemEncoding.WriteString("PRIVATE KEY", Convert.FromBase64String(GoldenKeys.RsaKey));

    [Theory]
    [InlineData(Hex, "utf-8")]
    [InlineData(Hex + "\r\n", "utf-8")]
    [InlineData("\uFEFF" + Base64 + "\n", "utf-8")]
    [InlineData("\uFEFF" + Hex + "\r\n", "utf-16")]
    [InlineData("# für März\n\n  " + Base64 + " \n" + Other, "utf-8")]
    [InlineData("AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8", "utf-8")]
    [InlineData(Hex, "raw")]
    public void Unwrap_AnyEncodingOfTheKey_OpensTheGoldenKey(string text, string encoding)
    {
        File.WriteAllBytes(
            Folder.Combine("key"), encoding == "raw" ? Convert.FromHexString(text) : Encoding.GetEncoding(encoding).GetBytes(text));
        AssertGolden(GoldenKeys.AesName, GoldenKeys.AesWrapped);
    }

    [Fact]
    public void Unwrap_PrivateKey_OpensTheGoldenKey()
    {
        Write("key", s_private);
        AssertGolden(GoldenKeys.RsaName, GoldenKeys.RsaWrapped);
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("# nothing\n", "holds no key")]
    [InlineData("000102030405060708090a0b0c0d0e0f", "32 hex digits, and a key has 64")]
    [InlineData("s3cret and thirty-two characters", "has in line 1 32 characters")]
    [InlineData(Hex + "\nAAECAwQFBgcICQoLDA0ODw==", "line 2 24 characters, which as base64 are 16 bytes")]
    [InlineData("\u0001234567890123456789012345678901x\n", "32 raw bytes and a line break")]
    [InlineData("\u0001s3cret", "has 7 bytes")]
    [InlineData("0000000000000000000000000000000000000000000000000000000000000000", "the same byte")]
    public void Open_BadFile_SaysWhatItFoundAndHowToMakeAKey(string content, string found)
    {
        AssertFails(KeyError.Invalid, found, () => Create(Write("key", content)));
        AssertFails(KeyError.Invalid, "openssl rand -hex 32", () => Create(Write("key", content)));
    }

    [Theory]
    [InlineData("s3cret", "", "does not begin with file:")]
    [InlineData("file:", "", "not followed by a path")]
    [InlineData("file:/", "", "is a directory")]
    [InlineData("file:/nonexistent/key", "", "does not exist")]
    [InlineData("file:%d/key", "", "LoadCredential=key:")]
    [InlineData("", "file:/public.pem", "--encryption-key is not")]
    [InlineData("vault:transit/etcd", "", "VAULT_ADDR is not set")]
    [InlineData("vault:transit/etcd?token=s3cret", "", "not of the form")]
    [InlineData("vault:../sys/seal", "", "not of the form")]
    [InlineData("pkcs11:object=k?pin-value=s3cret", "", "no module-path")]
    [InlineData("pkcs11:object=k?pin-value=a&s3cret", "", "attribute 3")]
    [InlineData("pkcs11:object=k?module-path=/nonexistent.so&pin-value=s3cret", "", "/nonexistent.so does not exist")]
    public void Open_BadFlag_IsInvalid(string keys, string recovery, string text)
    {
        if (text.Contains(".so ", StringComparison.Ordinal))
            OsKind.Unix.Require("PKCS#11");
        AssertFails(KeyError.Invalid, text, () => Create(keys, recovery));
    }

    [Fact]
    public void Create_FileGainsAFirstLine_WrapsWithItAndOpensBoth()
    {
        string file = Write("a,b", Hex);
        using Keyring keys = Sources.Open(file);
        DataKey old = keys.Create(DateTimeOffset.UnixEpoch, TestContext.Current.CancellationToken);
        Write("a,b", $"{Other}\n{Hex}\n");

        Assert.False(keys.IsUpToDate(old));
        AssertOpens(file, old);
        AssertOpens($"{Write("other", Other)}, {file}", old);
        AssertFails(KeyError.Wrong, GoldenKeys.AesName, () => AssertOpens(Write("other", Other), old));
    }

    [Fact]
    public void Open_UrlWithThreeSlashes_IsFound() =>
        AssertOpens("file:///" + Folder.Combine("key").Replace('\\', '/').TrimStart('/'), Create(Write("key", Hex)));

    [Theory]
    [InlineData("%d")]
    [InlineData("$CREDENTIALS_DIRECTORY")]
    [InlineData("${CREDENTIALS_DIRECTORY}")]
    public void Open_CredentialOfSystemd_IsFound(string folder)
    {
        Variables["CREDENTIALS_DIRECTORY"] = Folder.Path;
        AssertOpens($"file:{folder}/key", Create(Write("key", Hex)));
    }

    [Theory]
    [InlineData(Other)]
    [InlineData("nonsense")]
    public void Open_CredentialWithAWrongKey_AdvisesToAddTheRightOne(string content)
    {
        Variables["CREDENTIALS_DIRECTORY"] = Folder.Path;
        var key = Create(Write("right", Hex));
        Write("key", content);

        KeyException failure = Assert.Throws<KeyException>(() => AssertOpens("file:%d/key", key));

        Assert.Contains("keep the present key, run `etcd secret add key -`", failure.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Create_RecoveryKey_OnlyItsPrivateHalfOpensAndOnlyItsPublicHalfIsTaken()
    {
        using RSA rsa = RSA.Create(), weak = RSA.Create(1024);
        rsa.ImportFromPem(s_private);
        using X509Certificate2 certificate = new CertificateRequest("CN=r", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        string key = Write("key", Hex), secret = Write("private", s_private), open = Write("public", rsa.ExportSubjectPublicKeyInfoPem());

        AssertOpens(secret, Create(key, open));
        AssertOpens(secret, Create(key, Write("certificate", certificate.ExportCertificatePem().ReplaceLineEndings("\r\n"))));
        AssertFails(KeyError.Invalid, "must not be on a member", () => Create(key, secret));
        AssertFails(KeyError.Invalid, "cannot decrypt", () => Create(open));
        AssertFails(KeyError.Invalid, "1024 bits", () => Create(key, Write("weak", weak.ExportSubjectPublicKeyInfoPem())));
        AssertFails(KeyError.Invalid, "intact RSA key", () => Create(key, key));
        AssertFails(KeyError.Invalid, "for daily use", () => Sources.OpenForMember(secret, "", [], static (_, _) => { }));
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "file modes")]
    [System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
    public void OpenForMember_ExposedFile_Warns()
    {
        string key = Write("key", Hex);
        List<string> warnings = [];
        File.SetUnixFileMode(Folder.Combine("key"), UnixFileMode.UserRead | UnixFileMode.GroupRead);
        Sources.OpenForMember(key, "", [Folder.Path[..^1], ""], (problem, _) => warnings.Add(problem));
        Assert.Empty(warnings);

        File.SetUnixFileMode(Folder.Combine("key"), UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Sources.OpenForMember(key, "", [Folder.Path + "/"], (problem, _) => warnings.Add(problem));
        Assert.Collection(
            warnings, static one => Assert.StartsWith("every user", one, StringComparison.Ordinal),
            static one => Assert.Contains("is inside", one, StringComparison.Ordinal));
    }

    [Fact]
    public void OpenForMember_AnySourceButOneHasVanished_KeepsTheDataKey_AndNamesThatSource()
    {
        using var rsa = RSA.Create();
        rsa.ImportFromPem(s_private);
        string key = Write("key", Hex), recovery = Write("public", rsa.ExportSubjectPublicKeyInfoPem());
        string gone = $"file:{Folder.Combine("gone")}", down = "vault:transit/etcd";
        Variables["VAULT_ADDR"] = $"http://127.0.0.1:{Ports.Next()}";
        DataKey stored = Create(key, recovery);
        CancellationToken token = TestContext.Current.CancellationToken;
        Keyring Open(string keys, string second) => Sources.OpenForMember(keys, second, [], static (_, _) => { });
        void AssertStarts(string keys, string second, string unusable, bool wraps)
        {
            using Keyring ring = Open(keys, second);
            Assert.Equal(stored.Id, ring.KeepOrCreate(ring.Open(stored.Header.Span, "db", token), default, token).Id);
            Assert.Equal([(unusable, wraps)], ring.FindUnusable(token).Select(static source => (source.Location, source.Wraps)));
        }

        AssertStarts($"{key},{gone}", recovery, gone, wraps: false);
        AssertStarts($"{gone},{key}", recovery, gone, wraps: true);
        AssertStarts($"{key},{down}", recovery, down, wraps: false);
        AssertStarts($"{down},{key}", recovery, down, wraps: true);
        AssertStarts(key, gone, gone, wraps: true);
        AssertFails(KeyError.Invalid, "does not exist", () => Open(gone, ""));
        AssertFails(KeyError.Invalid, "does not exist", () => Open(key, gone).KeepOrCreate(stored: null, default, token));
        // A start waits for the source that may come back.
        AssertFails(KeyError.Unavailable, "cannot be reached", () => Open($"{gone},{down}", "").Check(
            stored.Envelope with { Keys = [new WrappedKey(down, [1])] }, "db", token));
    }

    private void AssertGolden(string name, string wrapped)
    {
        using var source = new KeyFileSource(Folder.Combine("key"));
        Assert.Equal(name, source.ReadKeyName());
        Assert.Equal(
            Enumerable.Range(100, 32).Select(static number => (byte)number),
            source.TryUnwrap(new WrappedKey(name, Convert.FromBase64String(wrapped)), TestContext.Current.CancellationToken));
    }
}
