using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;

namespace Etcd.Tls.Tests;

/// <summary>The user's name, the allowed names and the tools all see the text that Go sees.</summary>
public sealed class NameTests
{
    [Theory]
    [InlineData(0x13, "522644", "R&D")] // PrintableString
    [InlineData(0x13, "2a2e61", "*.a")]
    [InlineData(0x14, "4afc72", "Jür")] // T61String
    [InlineData(0x1e, "004a00fc0000", "Jü")] // BMPString, with a character 0 at its end
    [InlineData(0x0c, "4ac3bc", "Jü")] // UTF8String
    public void CommonName_OfAnyStringType_IsReadAlikeEverywhere(byte tag, string hex, string expected)
    {
        byte[] name = Wrap(0x30, Wrap(0x31, Wrap(0x30, [0x06, 0x03, 0x55, 0x04, 0x03, .. Wrap(tag, Convert.FromHexString(hex))])));

        Assert.Equal(expected, DistinguishedNames.CommonNameOf(name));
        Assert.Equal(expected, SubjectName.FromDer(name).CommonName);
        Assert.True(DistinguishedNames.Read(name).Single().IsValid);
    }

    [Theory]
    [InlineData("localhost", true)]
    [InlineData("m-1.example.", true)]
    [InlineData("127.0.0.1", true)]
    [InlineData("localhost\0.other.example", false)]
    [InlineData("", false)]
    [InlineData("127.1", false)]
    [InlineData("2130706433", false)]
    [InlineData("0x7f.1", false)]
    [InlineData("[::ffff:127.0.0.1]", false)]
    [InlineData("*.example", false)]
    public void NameInAPeersCertificate_IsLookedUpOnlyIfGoWould(string name, bool expected) =>
        Assert.Equal(expected, HostNames.CanBeLookedUp(name));

    private static byte[] Wrap(byte tag, byte[] content) => [tag, (byte)content.Length, .. content];
}
