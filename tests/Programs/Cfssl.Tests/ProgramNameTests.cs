using Cfssl.Commands;

namespace Cfssl.Tests;

public sealed class ProgramNameTests
{
    [Theory]
    [InlineData("/bin/cfssl-certinfo_linux-amd64", "-h", true)]
    [InlineData("/bin/showcert", "-cert", true)]
    [InlineData("/bin/showcert", "--csr=a.csr", true)]
    [InlineData("/bin/cfssl", "-cert", false)]
    [InlineData("/certinfo/ca-tool", "sign", false)]
    public void Copy_IsCertInfo_ByItsNameOrItsFirstFlag(string path, string argument, bool expected) =>
        Assert.Equal(expected, new CertInfoCommand().IsMeant([path], [argument]));
}
