using System.Text;
using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>Files as people save and mistake them: other encodings, and JSON in the wrong place.</summary>
public sealed class SavedFilesTests : IDisposable
{
    private const string Request = """{"CN":"leaf","hosts":["leaf.example"]}""";
    private const string Config = """{"signing":{"default":{"expiry":"5h","usages":["signing","server auth"],"copy_extensions":true}}}""";

    private readonly TempDirectory _folder = new();

    public SavedFilesTests()
    {
        OurTool.SplitJson(OurTool.CfsslWithInput("""{"CN":"ca"}""", "gencert", "-initca", "-").Succeeded().Output, "-bare", P("ca")).Succeeded();
        File.WriteAllText(P("leaf.json"), Request);
        File.WriteAllText(P("config.json"), Config);
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void GenCert_EveryFileSavedByAWindowsEditor_Read(string name)
    {
        foreach (string file in (string[])["leaf.json", "config.json", "ca.pem", "ca-key.pem"])
        {
            Encoding encoding = Encoding.GetEncoding(name);
            string text = File.ReadAllText(P(file)).Replace("\n", "\r\n", StringComparison.Ordinal);
            File.WriteAllBytes(P(file), [.. encoding.GetPreamble(), .. encoding.GetBytes(text)]);
        }
        ToolResult made = OurTool.Cfssl("gencert", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-config", P("config.json"), P("leaf.json")).Succeeded();
        File.WriteAllText(P("leaf.pem"), CertificateFields.Member(made.Output, "cert"), Encoding.Unicode);
        Assert.Contains("leaf.example", OurTool.Cfssl("certinfo", "-cert", P("leaf.pem")).Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public void GenCert_WordsInAnotherLetterCase_Read()
    {
        File.WriteAllText(P("config.json"), """{"signing":{"default":{"expiry":"5h","usages":["Signing"," Server Auth"]}}}""");
        string[] arguments = ["gencert", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-config", P("config.json"), "-"];
        ToolResult made = OurTool.CfsslWithInput("""{"CN":"x","hosts":["a"],"key":{"algo":"ECDSA ","size":384}}""", arguments).Succeeded();
        Assert.DoesNotContain("unknown usage", made.Error, StringComparison.Ordinal);
        Assert.Contains(CertificateFields.Of(CertificateFields.Member(made.Output, "cert")), static field => field.StartsWith("extension 2.5.29.37", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"CN":"x","expiry":"1h"}""", "\"expiry\" at the top of @in.json has no effect: the life of a CA is \"ca\": {\"expiry\": \"87600h\"}")]
    [InlineData("""{"CN":"x","ca":{"expire":"1h"}}""", "the field \"expire\" of \"ca\" in @in.json has no effect; did you mean \"expiry\"?")]
    [InlineData("""{"CN":"x","host":["a"]}""", "the field \"host\" of @in.json has no effect; did you mean \"hosts\"?")]
    [InlineData("""{"CN":"root "}""", "\"CN\" in @in.json begins or ends with a space")]
    [InlineData("""{"names":[{"O":"a\u00a0b"}]}""", "\"O\" in @in.json has the invisible character U+00A0")]
    [InlineData(Config, "@in.json is a signing configuration, not a request: name it with -config")]
    public void InitCa_FieldsWithoutEffect_HaveAHint(string json, string hint)
    {
        File.WriteAllText(P("in.json"), json);
        Assert.Contains("hint: " + hint.Replace("@", _folder.Path + "/", StringComparison.Ordinal), OurTool.Cfssl("gencert", "-initca", P("in.json")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public void InitCa_WithConfig_SaysThatItHasNoEffect() => Assert.Contains(
        "hint: -config has no effect together with -initca", OurTool.Cfssl("gencert", "-initca", "-config", P("config.json"), P("leaf.json")).Succeeded().Error, StringComparison.Ordinal);

    [Fact]
    public void Config_ThatIsARequest_SaysSo() => Assert.Contains(
        "this is a certificate request, not a signing configuration", OurTool.Cfssl("gencert", "-config", P("leaf.json"), P("leaf.json")).Error, StringComparison.Ordinal);

    [Fact]
    public void Cfssljson_InputWithCfsslsLog_SaysWhereItComesFrom()
    {
        ToolResult made = OurTool.CfsslWithInput(Request, "gencert", "-initca", "-").Succeeded();
        ToolResult ours = OurTool.SplitJson(made.Error + made.Output, "-bare", P("x"));
        Assert.Equal(1, ours.ExitCode);
        Assert.Contains("hint: the input has cfssl's log in it: leave out 2>&1", ours.Error, StringComparison.Ordinal);
    }

    /// <summary>As cfssl 1.6.5; the packaged 1.2 does not know <c>copy_extensions</c>.</summary>
    [Fact, SystemTest]
    public void Sign_CopiedKeyUsage_StandsInPlaceOfTheProfiles()
    {
        RealTool.Run(
            RealTool.Require("openssl", "openssl"),
            ["req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", P("k.pem"), "-subj", "/CN=x", "-addext", "keyUsage=critical,nonRepudiation", "-addext", "extendedKeyUsage=clientAuth", "-out", P("x.csr")]).Succeeded();
        string[] arguments = ["sign", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-config", P("config.json"), P("x.csr")];
        string made = CertificateFields.Member(OurTool.Cfssl(arguments).Succeeded().Output, "cert");
        File.WriteAllText(P("x.pem"), made);
        string text = RealTool.Run(RealTool.Require("openssl", "openssl"), ["x509", "-in", P("x.pem"), "-noout", "-text"]).Succeeded().Output;
        Assert.Contains("Non Repudiation", text, StringComparison.Ordinal);
        Assert.Contains("TLS Web Client Authentication", text, StringComparison.Ordinal);
        Assert.DoesNotContain("TLS Web Server Authentication", text, StringComparison.Ordinal);
    }

    private string P(string name) => _folder.Combine(name);
}
