using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Etcd.Certificates.Reading;
using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>Each command once in its ordinary use, beside the original where the packaged one has it.</summary>
public sealed class CommandTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public CommandTests()
    {
        Save("ca", """{"CN":"ca","names":[{"O":"o","C":"DE"}],"hosts":["1.2.3.4"],"key":{"algo":"ecdsa","size":384},"ca":{"expiry":"500h","pathlen":2}}""", "gencert", "-initca", "-");
        Write("leaf.json", """{"CN":"leaf","hosts":["leaf.example","10.0.0.1"],"names":[{"O":"o"}]}""");
        Write("config.json", """{"signing":{"default":{"expiry":"5h","usages":["signing","server auth"]},"profiles":{"odd":{"expiry":"5h","usages":["signing","servr auth"]}}}}""");
    }

    public void Dispose() => _folder.Dispose();

    [Fact, SystemTest]
    public void RenewCa_KeepsEverythingAndIssuedCertificatesStayGood()
    {
        Save("leaf", File.ReadAllText(P("leaf.json")), Ca("gencert", "-"));
        ToolResult theirs = DebianCfssl.Run(Ca("gencert", "-renewca"));
        ToolResult ours = OurTool.Cfssl(Ca("gencert", "-renewca"));
        Assert.Equal(StderrLines.Of(theirs.Error), StderrLines.Of(ours.Error));
        string renewed = CertificateFields.Member(ours.Output, "cert");
        Assert.Equal(CertificateFields.Of(CertificateFields.Member(theirs.Output, "cert")), CertificateFields.Of(renewed));
        Assert.Equal(["cert"], Members(ours));
        IReadOnlyList<string> before = CertificateFields.Of(File.ReadAllText(P("ca.pem")));
        Assert.Equal(before, CertificateFields.Of(renewed));
        Write("renewed.pem", renewed);
        Openssl("verify", "-CAfile", P("renewed.pem"), P("leaf.pem"));
    }

    [Fact, SystemTest]
    public void SelfSign_LeafWithItsOwnNames_AsTheOriginalButWithNames()
    {
        string[] arguments = ["selfsign", "ignored.example", P("leaf.json")];
        ToolResult theirs = DebianCfssl.Run(arguments);
        ToolResult ours = OurTool.Cfssl(arguments);
        Assert.Equal(StderrLines.Of(theirs.Error), StderrLines.Of(ours.Error));
        Assert.Equal(Members(theirs), Members(ours));
        string our = CertificateFields.Member(ours.Output, "cert");
        // Compat: the packaged original loses the alternative names; later ones keep them.
        const string Names = "extension 2.5.29.17";
        Assert.Equal(
            CertificateFields.Of(CertificateFields.Member(theirs.Output, "cert"), hasOwnKey: true),
            CertificateFields.Of(our, hasOwnKey: true).Where(static field => !field.StartsWith(Names, StringComparison.Ordinal)));
        Write("self.pem", our);
        string text = Openssl("x509", "-in", P("self.pem"), "-noout", "-text");
        Assert.Contains("DNS:leaf.example, IP Address:10.0.0.1", text, StringComparison.Ordinal);
        Assert.DoesNotContain("ignored.example", text, StringComparison.Ordinal);
        Openssl("verify", "-CAfile", P("self.pem"), P("self.pem"));
    }

    [Fact]
    public void SelfSign_RequestedExtension_IsKept()
    {
        ToolResult ours = OurTool.CfsslWithInput("""{"CN":"x","extensions":[{"id":[1,2,3,4],"value":"AQI="}]}""", "selfsign", "h", "-").Succeeded();
        Assert.Contains("extension 1.2.3.4 critical=False 0102", CertificateFields.Of(CertificateFields.Member(ours.Output, "cert")));
    }

    [Fact, SystemTest]
    public void GenCsr_ForAnExistingKey_FromRequestOrCertificate()
    {
        ToolResult fromRequest = OurTool.Cfssl("gencsr", "-key", P("ca-key.pem"), P("leaf.json")).Succeeded();
        Assert.Equal(["csr", "key"], Members(fromRequest));
        Assert.Equal(File.ReadAllText(P("ca-key.pem")), CertificateFields.Member(fromRequest.Output, "key"));
        Write("request.csr", CertificateFields.Member(fromRequest.Output, "csr"));
        string text = Openssl("req", "-in", P("request.csr"), "-noout", "-verify", "-text");
        Assert.Contains("CN = leaf", text, StringComparison.Ordinal);
        Assert.Contains("DNS:leaf.example, IP Address:10.0.0.1", text, StringComparison.Ordinal);

        ToolResult fromCertificate = OurTool.Cfssl("gencsr", "-key", P("ca-key.pem"), "-cert", P("ca.pem")).Succeeded();
        Write("ca-request.csr", CertificateFields.Member(fromCertificate.Output, "csr"));
        text = Openssl("req", "-in", P("ca-request.csr"), "-noout", "-verify", "-text");
        Assert.Contains("CN = ca", text, StringComparison.Ordinal);
        Assert.Contains("IP Address:1.2.3.4", text, StringComparison.Ordinal);
        Assert.Contains("CA:TRUE, pathlen:2", text, StringComparison.Ordinal);
    }

    [Fact, SystemTest]
    public void GenCert_OverridesOnTheCommandLine_AreInTheCertificate()
    {
        string[] overrides = ["-hostname", "b.example,10.0.0.2", "-crl", "http://crl.example/"];
        string their = CertificateFields.Member(DebianCfssl.Run([.. Ca("gencert"), .. overrides, P("leaf.json")]).Succeeded().Output, "cert");
        string our = CertificateFields.Member(OurTool.Cfssl([.. Ca("gencert"), .. overrides, P("leaf.json")]).Succeeded().Output, "cert");
        Assert.Equal(CertificateFields.Of(their, hasOwnKey: true), CertificateFields.Of(our, hasOwnKey: true));

        // -cn is newer than the packaged original.
        Write("named.pem", CertificateFields.Member(OurTool.Cfssl([.. Ca("gencert"), .. overrides, "-cn", "other", P("leaf.json")]).Succeeded().Output, "cert"));
        string text = Openssl("x509", "-in", P("named.pem"), "-noout", "-text");
        Assert.Contains("CN = other", text, StringComparison.Ordinal);
        Assert.Contains("DNS:b.example, IP Address:10.0.0.2", text, StringComparison.Ordinal);
        Assert.Contains("URI:http://crl.example/", text, StringComparison.Ordinal);
        Assert.DoesNotContain("leaf.example", text, StringComparison.Ordinal);
    }

    [Theory, SystemTest]
    [InlineData("genkey @leaf.json", "csr,key")]
    [InlineData("genkey -initca @leaf.json", "cert,csr,key")]
    [InlineData("gencert -initca @leaf.json", "cert,csr,key")]
    [InlineData("gencert -initca -ca-key @ca-key.pem @leaf.json", "cert,csr")]
    [InlineData("gencert -ca @ca.pem -ca-key @ca-key.pem @leaf.json", "cert,csr,key")]
    [InlineData("selfsign h @leaf.json", "cert,csr,key")]
    public void Command_Result_HasTheMembersOfTheOriginal(string line, string members)
    {
        string[] arguments = [.. line.Split(' ').Select(word => word.StartsWith('@') ? P(word[1..]) : word)];
        ToolResult theirs = DebianCfssl.Run(arguments);
        ToolResult ours = OurTool.Cfssl(arguments);
        Assert.Equal(members.Split(','), Members(theirs));
        Assert.Equal(members.Split(','), Members(ours));
        Assert.Equal(StderrLines.Of(theirs.Error), StderrLines.Of(ours.Error));
    }

    [Fact, SystemTest]
    public void Sign_SubjectFileAndHostnames_ReplaceThoseOfTheCsr()
    {
        Write("leaf.csr", CertificateFields.Member(OurTool.Cfssl("genkey", P("leaf.json")).Succeeded().Output, "csr"));
        Write("subject.json", """{"CN":"new name","names":[{"L":"Bonn"}]}""");
        foreach (string[] arguments in new string[][]
        {
            ["-hostname", "h.example", P("leaf.csr"), P("subject.json")],
            ["-csr", P("leaf.csr"), P("subject.json")],
            ["-csr", P("leaf.csr")],
        })
        {
            ToolResult theirs = DebianCfssl.Run([.. Ca("sign"), .. arguments]).Succeeded();
            ToolResult ours = OurTool.Cfssl([.. Ca("sign"), .. arguments]).Succeeded();
            Assert.Equal(CertificateFields.Of(CertificateFields.Member(theirs.Output, "cert")), CertificateFields.Of(CertificateFields.Member(ours.Output, "cert")));
            Assert.Equal(StderrLines.Of(theirs.Error), StderrLines.Of(ours.Error));
        }
    }

    [Theory]
    [InlineData("genkey", "FILE")]
    [InlineData("genkey", "-config", "FILE", "leaf.json")]
    public void Json_WithInvalidBytes_IsNamed(params string[] arguments)
    {
        File.WriteAllBytes(P("latin.json"), [.. "{\"CN\":\"caf"u8, 0xE9, .. "\"}"u8]);
        ToolResult result = OurTool.Cfssl([.. arguments.Select(word => word == "FILE" ? P("latin.json") : word)]);
        Assert.Contains("latin.json: line 1 has bytes", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void GenCert_ExpiredCa_SignsOnlyWhenAllowed()
    {
        Save("odd", """{"CN":"odd","ca":{"expiry":"1h","backdate":"10h"}}""", "gencert", "-initca", "-");
        string[] arguments = ["gencert", "-ca", P("odd.pem"), "-ca-key", P("odd-key.pem")];
        ToolResult refused = OurTool.Cfssl([.. arguments, P("leaf.json")]);
        Assert.Equal((1, ""), (refused.ExitCode, refused.Output));
        Assert.Contains("-allow-expired-ca", refused.Error, StringComparison.Ordinal);
        Assert.Contains("cert", Members(OurTool.Cfssl([.. arguments, "-allow-expired-ca", P("leaf.json")]).Succeeded()));
    }

    [Theory, SystemTest]
    [InlineData("""{"expiry":"50h","backdate":"-10h"}""", "hint: the CA is not valid before ")]
    public void GenCert_CaBeforeItsLife_SignsAsTheOriginalDoesAndSaysSo(string life, string hint)
    {
        Save("odd", """{"CN":"odd","ca":LIFE}""".Replace("LIFE", life, StringComparison.Ordinal), "gencert", "-initca", "-");
        string[] arguments = ["gencert", "-ca", P("odd.pem"), "-ca-key", P("odd-key.pem"), P("leaf.json")];
        ToolResult theirs = DebianCfssl.Run(arguments).Succeeded();
        ToolResult ours = OurTool.Cfssl(arguments).Succeeded();
        Assert.Equal(StderrLines.Of(theirs.Error), StderrLines.Of(ours.Error));
        Assert.Contains(hint, ours.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-5h")]
    public void InitCa_LifeThatEndsBeforeItBegins_IsAnInvalidPolicy(string expiry)
    {
        ToolResult ours = OurTool.CfsslWithInput($$$"""{"CN":"x","ca":{"expiry":"{{{expiry}}}"}}""", "gencert", "-initca", "-");
        Assert.Equal(1, ours.ExitCode);
        Assert.Contains("""{"code":5200,"message":"Invalid or unknown policy"}""", ours.Error, StringComparison.Ordinal);
        Assert.Contains($"hint: ca.expiry {expiry}", ours.Error, StringComparison.Ordinal);
        Assert.Empty(ours.Output);
    }

    [Theory]
    [InlineData("odd", "the certificate would lack the unknown usage \"servr auth\"")]
    [InlineData("servr", "the profile \"servr\" does not exist\nhint: the configuration has: odd;")]
    public void GenCert_MisspeltProfileOrUsage_IssuesNothing(string profile, string error)
    {
        ToolResult ours = OurTool.Cfssl([.. Ca("gencert"), "-config", P("config.json"), "-profile", profile, P("leaf.json")]);
        Assert.Equal((1, ""), (ours.ExitCode, ours.Output));
        Assert.Contains(error, ours.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gencert -ca @nope -ca-key @ca-key.pem @leaf.json", "hint: -ca: there is no ")]
    [InlineData("gencert -ca file:@nope -ca-key @ca-key.pem @leaf.json", "hint: -ca: there is no ")]
    [InlineData("gencert -ca @ca.pem -ca-key @nope @leaf.json", "hint: -ca-key: there is no ")]
    [InlineData("gencert -ca @ca.pem -ca-key @. @leaf.json", "hint: -ca-key: ")]
    [InlineData("gencert -initca @nope", "hint: there is no ")]
    [InlineData("gencert -config @nope @leaf.json", "hint: -config ")]
    [InlineData("gencert -renewca -ca @ca.pem", "hint: usage: cfssl gencert -renewca")]
    [InlineData("gencert @leaf.json @leaf.json", "hint: usage: cfssl gencert")]
    [InlineData("certinfo -cert @leaf.json", "hint: the file must hold a certificate in PEM form")]
    [InlineData("certinfo", "hint: usage: cfssl certinfo -cert file")]
    [InlineData("gencsr @leaf.json", "hint: usage: cfssl gencsr -key key CSRJSON")]
    public void Command_UnreadableOrMissingFile_HintNamesTheFlag(string line, string hint)
    {
        ToolResult ours = OurTool.Cfssl([.. line.Split(' ').Select(word => word.Replace("@.", _folder.Path, StringComparison.Ordinal).Replace("@", _folder.Path + "/", StringComparison.Ordinal))]);
        Assert.Equal(1, ours.ExitCode);
        Assert.Contains(hint, ours.Error, StringComparison.Ordinal);
        Assert.Empty(ours.Output);
    }

    [Fact, SystemTest]
    public void CertInfo_OfARunningServer_SameAsOfItsFile()
    {
        Save("server", """{"CN":"server","hosts":["127.0.0.1"]}""", Ca("gencert", "-"));
        using RunningServer server = RunningServer.Start(
            OurTool.PathOf("cfssl"), "serve", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-tls-cert", P("server.pem"), "-tls-key", P("server-key.pem"));
        Assert.Equal(OurTool.Cfssl("certinfo", "-cert", P("server.pem")).Output, OurTool.Cfssl("certinfo", "-domain", server.Address).Succeeded().Output);
    }

    [Theory, SystemTest]
    [InlineData("config")]
    [InlineData("csr")]
    public void PrintDefaults_SameBytesAsTheOriginal(string what) =>
        Assert.Equal(DebianCfssl.Run("print-defaults", what).Output, OurTool.Cfssl("print-defaults", what).Succeeded().Output);

    [Theory, SystemTest]
    [InlineData("list")]
    [InlineData("bogus")]
    public void PrintDefaults_List_SameLinesInAnyOrder(string what) => Assert.Equal(
        DebianCfssl.Run("print-defaults", what).Output.Split('\n').Order(StringComparer.Ordinal),
        OurTool.Cfssl("print-defaults", what).Succeeded().Output.Split('\n').Order(StringComparer.Ordinal));

    [Fact]
    public void Version_SameLabels() => Assert.Matches("^Version: [0-9.]+\nRuntime: ", OurTool.Cfssl("version").Succeeded().Output);

    [Fact]
    public void InitCa_RsaSizesAndNoPathLength_ReadableByTheFramework()
    {
        foreach (int bits in new[] { 2048, 3072 })
        {
            string made = OurTool.CfsslWithInput($$$"""{"CN":"x","key":{"algo":"rsa","size":{{{bits}}}}}""", "gencert", "-initca", "-").Succeeded().Output;
            using X509Certificate2 certificate = CertificateReader.ReadOne(CertificateFields.Member(made, "cert"));
            Assert.Equal(bits, certificate.GetRSAPublicKey()!.KeySize);
            Assert.False(certificate.Extensions.OfType<X509BasicConstraintsExtension>().Single().HasPathLengthConstraint);
        }
    }

    private string[] Ca(string command, params string[] more) => [command, "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), .. more];

    private static IEnumerable<string> Members(ToolResult result) =>
        JsonNode.Parse(result.Output)!.AsObject().Select(static member => member.Key);

    private static string Openssl(params string[] arguments) => RealTool.Run(RealTool.Require("openssl", "openssl"), arguments).Succeeded().Output;

    private void Save(string name, string json, params string[] arguments)
    {
        string output = OurTool.CfsslWithInput(json, arguments).Succeeded().Output;
        Write(name + ".pem", CertificateFields.Member(output, "cert"));
        Write(name + "-key.pem", CertificateFields.Member(output, "key"));
    }

    private string P(string name) => _folder.Combine(name);

    private void Write(string name, string text) => File.WriteAllText(P(name), text);
}
