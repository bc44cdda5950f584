using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Logging;
using Etcd.Tls.Material;
using Etcd.Tls.Verification;
using static Etcd.Tls.Tests.Verification.CertificateMaker;

namespace Etcd.Tls.Tests.Verification;

/// <summary>Callers on whom tests/Compatibility/Certificates has found us and Go to differ. Go gives these verdicts.</summary>
public sealed class CallerTests
{
    private const string Uuid = "2.25.329800735698586629295641978511506172918";

    private static readonly CertificateMaker s_maker = new();
    private static readonly X509Certificate2 s_root = s_maker.Root("root");
    private static readonly X509Certificate2 s_middle = Middle(new Traits());
    private static readonly X509Certificate2 s_leaf = s_maker.Make(new Traits(), s_middle, MiddleKey);

    [Fact]
    public void CheckCaller_AgainWithoutItsIntermediate_IsRejected()
    {
        CertificateVerifier verifier = NewVerifier();
        VerifiedCertificate? first = verifier.CheckCaller(s_leaf.RawData, [s_middle.RawData]).Accepted;
        Assert.Equal(TlsRule.UnknownAuthority, verifier.CheckCaller(s_leaf.RawData, []).Refusal?.Rule);
        Assert.NotNull(first);
        Assert.Same(first, verifier.CheckCaller(s_leaf.RawData, [s_middle.RawData]).Accepted);
        Assert.False(verifier.IsWithdrawn(s_leaf));
    }

    [Fact]
    public void CheckCaller_RevokedRoot_CountsOnlyIfTheCallerSendsIt()
    {
        CertificateVerifier verifier = NewVerifier(revoked: s_root);
        Assert.Null(verifier.CheckCaller(s_leaf.RawData, [s_middle.RawData]).Refusal);
        Assert.Equal(TlsRule.Revoked, verifier.CheckCaller(s_leaf.RawData, [s_middle.RawData, s_root.RawData]).Refusal?.Rule);
    }

    [Fact]
    public void CheckCaller_IntermediateAfterManyOthers_IsFound() =>
        Assert.Null(NewVerifier().CheckCaller(s_leaf.RawData, [.. Enumerable.Repeat(s_root.RawData, 30), s_middle.RawData]).Refusal);

    [Fact]
    public void CheckCaller_UnreadableCertificateBesideTheChain_IsRejected()
    {
        X509Certificate2 odd = Middle(new Traits { MoreExtensions = [new(Uuid, [5, 0], critical: false)] });
        Assert.Contains(Uuid, NewVerifier().CheckCaller(s_leaf.RawData, [s_middle.RawData, odd.RawData]).Refusal?.Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https://a b/", "cannot parse URI")]
    [InlineData("https://etcd.test./", "cannot parse URI")]
    [InlineData("https://etcd.test:port/", "cannot parse URI")]
    [InlineData("https://etcd.test/%zz", "cannot parse URI")]
    [InlineData("1://etcd.test", "cannot parse URI")]
    [InlineData("https://bob@[::1]:2379/a b?c#d", null)]
    [InlineData("spiffe://etcd_test/ns/a", null)]
    public void Verify_UriAmongTheNames_IsReadAsByGo(string uri, string? error) => Expect(error, new Traits { Hosts = [uri] });

    [Theory]
    [InlineData("1.3.6.1.5.5.7.1.1", "160161", "invalid authority info access")] // Authority information as text.
    [InlineData("2.5.29.31", "30063004A002A100", "invalid CRL distribution point")] // A distribution point with a relative name.
    [InlineData("2.5.29.30", "300EA00C300A87087F000001FF0000FF", "invalid NameConstraints")] // The mask 255.0.0.255.
    [InlineData("2.5.29.30", "3008A006300481024061", "invalid NameConstraints")] // The mailbox "@a".
    [InlineData("2.5.29.30", "300DA10B30098607312E322E332E34", "invalid NameConstraints")] // The URI "1.2.3.4".
    [InlineData(Uuid, "0500", "malformed OID")]
    public void Verify_ExtensionThatGoCannotRead_IsRejected(string type, string value, string error) =>
        Expect(error, new Traits { MoreExtensions = [new(type, Convert.FromHexString(value), critical: false)] });

    [Theory]
    [InlineData("localhost.", "cannot parse dnsName")]
    [InlineData("a..b@etcd.test", "cannot parse rfc822Name")]
    [InlineData("file:///etcd", "URI with empty host")]
    public void Verify_UnreadableNameUnderAConstraintOfAnotherKind_IsRejected(string name, string error) =>
        Expect(error, new Traits { Hosts = [name] }, Middle(new Traits { Permitted = ["10.0.0.0/8"] }));

    [Theory]
    [InlineData("1.2.840.10045.2.1", "06082A8648CE3D030107", "02", "compressed")]
    [InlineData("1.2.840.113549.1.1.1", "", "3006020105020103", "missing NULL")]
    [InlineData("1.2.840.113549.1.1.1", "0500", "3006020105020103", "RSA key of 3 bits")]
    [InlineData("1.2.840.113549.1.1.10", "", "3006020105020103", "unsupported public key")]
    [InlineData("1.3.101.113", "", "00", "unsupported public key")]
    [OnlyOn(OsKind.Linux, "certificates with keys that the system cannot load")]
    public void Verify_KeyThatGoDoesNotTake_IsRejected(string algorithm, string parameters, string key, string error) =>
        Expect(error, new Traits
        {
            PublicKey = new(new Oid(algorithm), parameters.Length == 0 ? null : new(Convert.FromHexString(parameters)),
            new(Convert.FromHexString(key))),
        });

    [Fact]
    public void Read_BmpStringWithSurrogates_IsNotValid() =>
        Assert.False(DistinguishedNames.Read(Convert.FromHexString("300F310D300B06035504031E04D83DDD11"))[0].IsValid);

    [Fact]
    public void Allow_EmptyListOfUsages_AllowsAny() => Assert.True(
        KeyUsages.Allow(Middle(new Traits { MoreExtensions = [new("2.5.29.37", [0x30, 0], critical: false)] }), KeyUsages.ClientAuth));

    private static X509Certificate2 Middle(Traits traits) =>
        s_maker.Make(traits with { Subject = "middle", Key = MiddleKey, IsAuthority = true }, s_root);

    /// <param name="error">Null if the leaf must be accepted.</param>
    private static void Expect(string? error, Traits leaf, X509Certificate2? middle = null)
    {
        CertificateRefusal? refusal = ChainVerifier.Verify(
            s_maker.Make(leaf, s_middle, MiddleKey).RawData, new CertificatePool([middle ?? s_middle]), new CertificatePool([s_root]),
            ChainVerifier.ClientUsage, host: null, DateTime.UtcNow).Refusal;
        Assert.Contains(error ?? "accepted", refusal?.Message ?? "accepted", StringComparison.Ordinal);
    }

    private static CertificateVerifier NewVerifier(X509Certificate2? revoked = null)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry(revoked?.SerialNumberBytes.ToArray() ?? [0x7F]);
        using var key = ECDsa.Create();
        byte[] der = list.Build(
            s_root.SubjectName, X509SignatureGenerator.CreateForECDsa(key), 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256,
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([1]));
        return new CertificateVerifier(
            new TlsSettings(), new WatchedFiles<AuthorityBundle>("CA bundle", [], static () => new([s_root]), Logger.None),
            new WatchedFiles<RevocationList>("revocation list", [], () => RevocationList.Parse(der), Logger.None), TimeProvider.System);
    }
}
