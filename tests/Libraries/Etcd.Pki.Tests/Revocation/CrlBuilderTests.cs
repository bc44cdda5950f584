using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Pki.Revocation;

namespace Etcd.Pki.Tests.Revocation;

public sealed class CrlBuilderTests
{
    [Theory]
    [InlineData(2030)]
    [InlineData(2060)]
    public void LongList_AllocatesInProportionToItsLength(int year)
    {
        const int Entries = 20_000;
        using var authority = new TestAuthority(TimeProvider.System);
        using X509Certificate2 issuer = authority.Load();
        using PrivateKey key = PrivateKeyReader.Read(authority.KeyPem, password: null);
        var now = new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero);
        RevokedCertificate[] revoked = [.. Enumerable.Range(1, Entries).Select(serial => new RevokedCertificate(serial, now))];

        long before = GC.GetAllocatedBytesForCurrentThread();
        byte[] crl = CrlBuilder.Build(issuer, key, revoked, now, now.AddDays(1));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, crl.Length, 40L * crl.Length);
        AsnReader contents = new AsnReader(crl, AsnEncodingRules.DER).ReadSequence().ReadSequence();
        for (int field = 0; field < 5; field++)
            contents.ReadEncodedValue();
        AsnReader list = contents.ReadSequence();
        Assert.All(revoked, entry => Assert.Equal(entry.Serial, list.ReadSequence().ReadInteger()));
    }
}
