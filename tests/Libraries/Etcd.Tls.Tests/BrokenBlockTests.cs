using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Text;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Pki.Checking;
using Etcd.TestKit;
using Etcd.Tls.Material;

namespace Etcd.Tls.Tests;

/// <summary>A PEM block that is skipped, as Go skips it, does not go unnoticed.</summary>
public sealed class BrokenBlockTests : IDisposable
{
    private readonly TestPki _pki = new();

    public static TheoryData<string> Damages => ["indented", "no first line", "no last line", "a stray character", "another last label"];

    [Theory]
    [MemberData(nameof(Damages))]
    public async Task CaFile_WithABrokenBlock_IsReportedWithItsLine(string damage)
    {
        string good = _pki.CaPem.TrimEnd() + "\n";
        foreach ((string before, string after) in ((string, string)[])[(good, ""), ("", good)])
        {
            string broken = Break(good, damage), file = _pki.Write("bundle.pem", before + broken + after);
            string place = $"at line {before.Count('\n') + (damage == "no first line" ? broken.Count('\n') : 1)}";

            using TlsPolicy policy = Load(file);
            IReadOnlyList<Finding> findings = await new PkiCheck(TimeProvider.System)
                .RunAsync(new CheckRequest { Files = [file] }, TestContext.Current.CancellationToken);

            Assert.Contains(place + ":", policy.LostAuthority?.Fix, StringComparison.Ordinal);
            Assert.Contains(findings, one => one.Level == Severity.Error && $"{one}".Contains(place + ",", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void CaFile_WithCommentsAndABlockThatIsSwitchedOff_LosesNothing()
    {
        using TlsPolicy policy = Load(_pki.Write("bundle.pem", $"The old CA:\n# {_pki.CaPem.ReplaceLineEndings("\n# ")}\n{_pki.CaPem}\nThe end"));

        Assert.Null(policy.LostAuthority);
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public void RevocationLists_OneOfWhichIsBroken_AreUnreadable(string damage)
    {
        string pem = PemEncoding.WriteString("X509 CRL", List("01")) + "\n";

        Assert.Throws<AsnContentException>(() => RevocationList.Parse(Encoding.ASCII.GetBytes(pem + Break(pem, damage))));
    }

    [Fact]
    public void RevocationLists_JoinedAsDer_AllCount() => Assert.Equal(2, RevocationList.Parse([.. List("01"), .. List("02")]).Count);

    public void Dispose() => _pki.Dispose();

    private static string Break(string pem, string damage) => damage switch
    {
        "indented" => "  " + pem.TrimEnd().ReplaceLineEndings("\n  ") + "\n",
        "no first line" => pem[(pem.IndexOf('\n', StringComparison.Ordinal) + 1)..],
        "no last line" => pem[..pem.IndexOf("-----END", StringComparison.Ordinal)],
        "a stray character" => pem.Insert(40, "!"),
        _ => pem.Replace("END ", "END OF ", StringComparison.Ordinal),
    };

    private static TlsPolicy Load(string caFile) =>
        TlsPolicy.Load(new TlsSettings { Side = TlsSide.Client, TrustedCaFile = caFile }, Logger.None, TimeProvider.System);

    private byte[] List(string serial) => File.ReadAllBytes(_pki.Revoke($"{serial}.crl", serial));
}
