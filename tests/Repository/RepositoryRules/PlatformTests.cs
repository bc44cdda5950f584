using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>The product meets the operating system in one folder (docs/adr/0093-one-seam-for-the-system.md).</summary>
public sealed class PlatformTests
{
    private const string Seam = "src/base/Etcd.Foundation/Platform/";
    private const string Import = @"\[(Library|Dll)Import\b";

    /// <summary>They bind OpenSSL, a PKCS#11 module or SQLite, and ask first whether that library is there.</summary>
    private static readonly string[] s_bindings =
    [
        "apps/cfssl/Store/SystemSqlite.cs",
        "src/base/Etcd.Cryptography/GcmProvider.cs",
        "src/base/Etcd.Cryptography/EncryptedKeys/EncryptedPkcs8.cs",
        "src/base/Etcd.Cryptography/OpenSslKey.cs",
        "src/base/Etcd.Cryptography/OpenSslLibrary.cs",
        "src/base/Etcd.Cryptography/Tokens/Cryptoki.cs",
        "src/transport/Etcd.Tls/OpenSsl/LibProvider.cs",
        "src/transport/Etcd.Tls/OpenSsl/LibSsl.cs",
    ];

    [Fact]
    public void NativeCalls_OutsideTheSeam_GoOnlyToOptionalLibraries()
    {
        Assert.Equal(s_bindings.Order(StringComparer.Ordinal), Sources($@"{Import}|\bNativeLibrary\.").Where(IsOutside));
        Assert.DoesNotContain(Sources($@"{Import}\(""|\bSetRawSocketOption\b"), IsOutside);
    }

    [Fact]
    public void TheSystemsName_OutsideTheSeam_IsAskedOnlyForItsCryptography() => Assert.Equal(
        ["src/base/Etcd.Cryptography/SystemCryptography.cs"], Sources(@"\bOperatingSystem\.Is|\bIsOSPlatform\b").Where(IsOutside));

    /// <summary>Any other way to start a program searches the working directory.</summary>
    [Fact]
    public void Programs_AreStartedInOneWay() => Assert.DoesNotContain(
        Sources(@"new ProcessStartInfo\b|ProcessStartInfo \w+ = new\b|new Process\b|Process\.Start\((?!start\)|Programs\.Prepare\()"),
        IsOutside);

    /// <summary>The analyzer CA1416 then rejects a caller that may run on another system.</summary>
    [Fact]
    public void Imports_NameTheirPlatforms()
    {
        Assert.Empty(Sources(Import).Except(Sources(@"\n\[(Uns|S)upportedOSPlatform\(")).Except(s_bindings));
        Assert.Empty(Sources("CA1416"));
    }

    /// <summary>NuGet on Windows finds no file for a wildcard after a slash, and <c>dotnet pack</c> then fails.</summary>
    [Fact]
    public void Wildcards_InPackageSpecifications_UseBackslashes() => Assert.All(
        Directory.GetFiles(Path.Combine(Repository.Root, "packaging", "nuget"), "*.nuspec"),
        static path => Assert.DoesNotMatch(@"(src|exclude)=""(?=[^""]*\*)[^""]*/", File.ReadAllText(path)));

    private static bool IsOutside(string path) => !path.StartsWith(Seam, StringComparison.Ordinal);

    private static IEnumerable<string> Sources(string pattern) => Repository.Sources("src").Concat(Repository.Sources("apps"))
        .Where(path => Regex.IsMatch(File.ReadAllText(path), pattern, RegexOptions.None, TimeSpan.FromMinutes(1)))
        .Select(static path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/')).Order(StringComparer.Ordinal);
}
