using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Etcd.Certificates.Keys;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.TestKit;

namespace Etcd.Tls.Tests;

public sealed class KeyProtectionTests : IDisposable
{
    private const string Password = " sécret ";

    private readonly TestPki _pki = new();

    private string PasswordFile => Path.Combine(_pki.Folder, "passwords");

    [Theory]
    [SystemTest]
    [InlineData("rsa", "-v2 aes256")]
    [InlineData("rsa", "-v1 PBE-SHA1-3DES")]
    [InlineData("rsa", "-v1 PBE-MD5-DES -provider legacy -provider default")]
    [InlineData("ec -pkeyopt ec_paramgen_curve:P-384", "-v2 des3")]
    [InlineData("ec -pkeyopt ec_paramgen_curve:P-256", "-scrypt")]
    [InlineData("ed25519", "-v2 aes128")]
    public void KeyOfOpenSsl_Opens(string algorithm, string cipher)
    {
        File.WriteAllText(PasswordFile, Password + "\n");
        string plain = OpenSsl($"genpkey -algorithm {algorithm}");

        AssertOpens(plain, OpenSsl($"pkcs8 -topk8 -passout file:{PasswordFile} {cipher}", plain));
    }

    /// <summary>OpenSSL takes a byte-order mark, a carriage return and bytes that are not UTF-8 as parts of the password.</summary>
    [Theory]
    [SystemTest]
    [InlineData("efbbbf7077640d0a")]
    [InlineData("70e964")]
    [InlineData("0a")]
    public void FileThatOpenSslEncryptedWith_Opens(string hex)
    {
        File.WriteAllBytes(PasswordFile, Convert.FromHexString(hex));
        string plain = File.ReadAllText(_pki.Issue().Key);

        AssertOpens(plain, OpenSsl($"pkcs8 -topk8 -passout file:{PasswordFile}", plain));
    }

    [Theory]
    [InlineData(Password, "utf-8")]
    [InlineData($"other\n\n{Password}\n", "utf-8")]
    [InlineData($"{Password}\r\n", "utf-16")]
    public void FileOfAnEditor_OpensAKeyBehindItsCertificate(string text, string encoding)
    {
        File.WriteAllText(PasswordFile, text, Encoding.GetEncoding(encoding));
        TestPair pair = _pki.Issue();
        string plain = File.ReadAllText(pair.Key);

        AssertOpens(plain, $"{File.ReadAllText(pair.Cert)}\n{File.ReadAllText(_pki.Encrypt(pair, Password).Key)}");
    }

    [Theory]
    [InlineData("", "name that file with --key-password-file")]
    [InlineData("FOLDER/missing", "missing does not exist")]
    [InlineData("FOLDER", "is a directory")]
    [InlineData("/dev/zero", "has more than 4096 bytes")]
    [InlineData("/dev/null", "/dev/null is empty")]
    [InlineData("-", "/dev/stdin")]
    [InlineData("FOLDER/passwords", "openssl pkey -noout -in 'a key.pem'")]
    public void BadPasswordFile_IsExplained_WithoutItsContent(string file, string text)
    {
        File.WriteAllText(PasswordFile, Password.Trim());
        if (file.StartsWith("/dev/", StringComparison.Ordinal))
            OsKind.Unix.Require("/dev");
        var decryptor = new KeyProtection(file.Replace("FOLDER", _pki.Folder, StringComparison.Ordinal));

        string message = Assert.Throws<CryptographicException>(() => decryptor.Decrypt(NewEncryptedKey(), "a key.pem")).Message;

        Assert.Contains(OperatingSystem.IsWindows() ? text.Replace('\'', '"') : text, message, StringComparison.Ordinal);
        Assert.DoesNotContain(Password.Trim(), message, StringComparison.Ordinal);
    }

    [Fact]
    public void KeyWithAPartMissing_IsRejected()
    {
        File.WriteAllText(PasswordFile, Password);
        string pem = NewEncryptedKey();

        for (int at = pem.IndexOf('\n', StringComparison.Ordinal); at < pem.Length - 4; at++)
        {
            foreach (string damaged in (string[])[pem[..at], pem.Remove(at, 4)])
                Assert.Throws<CryptographicException>(() => new KeyProtection(PasswordFile).Decrypt(damaged, "key.pem"));
        }
    }

    /// <summary>Go's etcd reads the first key of a file.</summary>
    [Fact]
    public void PlainKey_BeforeAnEncryptedOne_NeedsNoPassword()
    {
        string pem = $"{File.ReadAllText(_pki.Issue().Key)}\n{NewEncryptedKey()}";

        Assert.Equal(pem, KeyProtection.None.Decrypt(pem, "key.pem"));
    }

    [Fact]
    [SystemTest]
    public void OldFormat_OpensAfterTheAdvisedCommand()
    {
        File.WriteAllText(PasswordFile, "secret");
        string plain = File.ReadAllText(_pki.Issue().Key), old = OpenSsl("ec -aes128 -passout pass:secret", plain);
        string path = _pki.Write("old.pem", old);

        string advice = Assert.Throws<CryptographicException>(() => new KeyProtection(PasswordFile).Decrypt(old, path)).Message;
        OpenSsl($"{advice.Split(": openssl ")[1]} -passin pass:secret -passout pass:secret");

        AssertOpens(plain, File.ReadAllText(path + ".p8"));
    }

    [Fact]
    public void WrongPassword_CostsOneDerivation_UntilTheFileChanges()
    {
        File.WriteAllText(PasswordFile, "wrong");
        string pem = NewEncryptedKey(iterations: 100_000);
        string Decrypt() => new KeyProtection(PasswordFile).Decrypt(pem, "key.pem");
        TimeSpan TimeFailure()
        {
            long start = Stopwatch.GetTimestamp();
            Assert.Throws<CryptographicException>(Decrypt);
            return Stopwatch.GetElapsedTime(start);
        }

        TimeSpan first = TimeFailure(), quickest = Enumerable.Range(0, 20).Min(_ => TimeFailure());
        File.WriteAllText(PasswordFile, Password);

        Assert.InRange(quickest, TimeSpan.Zero, first / 10);
        Assert.False(KeyProtection.IsEncrypted(Decrypt()));
    }

    public void Dispose() => _pki.Dispose();

    private static string OpenSsl(string arguments, string input = "") =>
        RealTool.Run(RealTool.Require("openssl", "openssl"), arguments.Split(' '), input).Succeeded().Output;

    private string NewEncryptedKey(int iterations = 1) => File.ReadAllText(_pki.Encrypt(_pki.Issue(), Password, iterations).Key);

    private void AssertOpens(string plain, string encrypted)
    {
        using PrivateKey expected = PrivateKeyReader.Read(plain);
        using PrivateKey opened = PrivateKeyReader.Read(new KeyProtection(PasswordFile).Decrypt(encrypted, "key.pem"));
        Assert.Equal(expected.ToPem(), opened.ToPem());
    }
}
