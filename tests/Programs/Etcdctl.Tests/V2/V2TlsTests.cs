using Etcd.TestKit;
using Etcdctl.Tests.Real;

namespace Etcdctl.Tests.V2;

/// <summary>The v2 form with certificates, compared with the real tool.</summary>
[SystemTest]
public sealed class V2TlsTests
{
    [Fact]
    public async Task ClientCertificates_RealAndOurs_SayTheSame()
    {
        using var folder = new TempDirectory();
        Assert.Equal(0, (await Tool.RunAsync("pki", "up", "--members", "a=127.0.0.1", "--out", folder.Path)).Code);
        await using RealEtcd server = await RealEtcd.StartAsync(
            "--enable-v2", "--client-cert-auth", "--trusted-ca-file", folder.Combine("ca/ca.pem"), "--cert-file", folder.Combine("a/ssl/server.pem"), "--key-file", folder.Combine("a/ssl/server-key.pem"));
        string ca = $"--ca-file {folder.Combine("client/ca.pem")}";
        string client = $"--cert-file {folder.Combine("client/client.pem")} --key-file {folder.Combine("client/client-key.pem")}";
        string[] script =
        [
            $"{ca} {client} set hello world", $"{ca} {client} get hello", $"{ca} {client} cluster-health", $"{ca} {client} member list",
            $"{ca} set get foo", $"{ca} --no-sync mk get foo", $"{ca} cluster-health", $"{ca} member list", $"{client} get hello",
            $"{ca} --cert-file {folder.Combine("client/client.pem")} get hello", $"{ca} {client} -C http://{server.Endpoint} get hello",
            $"--ca-file {folder.Combine("nosuch")} get hello", $"{ca} --key-file {folder.Combine("a/ssl/server-key.pem")} --cert-file {folder.Combine("client/client.pem")} get hello",
        ];
        string[] first = ["-C", "https://" + server.Endpoint];

        List<(string, ToolResult)> real = await CommandScript.PlayAsync(script, first, RealEtcdctl.RunV2Async);
        List<(string, ToolResult)> ours = await CommandScript.PlayAsync(script, first, OldForm.RunAsync);

        Assert.Equal(0, real[0].Item2.Code);
        Assert.Contains("remote error: tls: bad certificate", real[4].Item2.Error, StringComparison.Ordinal);
        CommandScript.AssertSame(real, ours, Normalized);
    }

    // Newer versions of Go name the failed step first, and our text also names the signer or the file. Which of two places in Go's
    // client sees the alert first is chance; one of them adds its own name.
    private static (int Code, string Output, string Error) Normalized(ToolResult result) => (result.Code, result.Output, string.Join('\n', result.Error.Split('\n')
        .Select(line => line.Replace("tls: failed to verify certificate: ", "", StringComparison.Ordinal)
            .Replace("readLoopPeekFailLocked: ", "", StringComparison.Ordinal).Split(" (its issuer is")[0]
            .Split(": --key-file=")[0])));
}
