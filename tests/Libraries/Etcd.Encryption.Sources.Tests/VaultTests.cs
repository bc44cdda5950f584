using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Encryption.Sources.Tests;

public sealed class VaultTests : SourceTests
{
    private const string Key = "vault:transit/etcd";

    /// <summary>One test, because Vault takes seconds to start.</summary>
    [Fact, SystemTest]
    public async Task RealVault_FromSetUpToSeal_WrapsOrSaysWhatIsWrong()
    {
        using RealVault vault = await RealVault.StartAsync(Folder);
        (Variables["VAULT_ADDR"], Variables["VAULT_CLIENT_TIMEOUT"]) = (vault.Address, "2m");
        AssertFails(KeyError.Invalid, "VAULT_CACERT", () => Create(Key));
        using var cas = new TempDirectory();
        string bundle = new string('\n', 200_000) + await File.ReadAllTextAsync(vault.Authority); // As large as a machine's.
        Directory.CreateDirectory(cas.Combine("below"));
        await File.WriteAllTextAsync(cas.Combine("below/bundle"), bundle);
        Variables["VAULT_CAPATH"] = cas.Path;
        AssertFails(KeyError.Invalid, "needs a token", () => Create(Key));
        Variables["VAULT_CACERT"] = cas.Combine("below/bundle");
        AssertFails(KeyError.Invalid, "needs a token", () => Create(Key));
        Variables["VAULT_TOKEN"] = RealVault.RootToken;
        AssertFails(KeyError.Invalid, "vault secrets enable", () => Create(Key));
        await vault.PostAsync("sys/mounts/transit", new() { ["type"] = "transit" });
        // Twice: root's token would have created the key.
        AssertFails(KeyError.Invalid, "has no key etcd", () => Create(Key));
        AssertFails(KeyError.Invalid, "has no key etcd", () => Create(Key));
        await vault.PostAsync("transit/keys/etcd");
        await vault.PostAsync("transit/keys/other");
        DataKey first = Create(Key);
        AssertFails(KeyError.Wrong, Key, () => AssertOpens("vault:transit/other", first));
        AssertOpens($"vault:transit/other,{Key}", first);

        await vault.PostAsync("transit/keys/rsa", new() { ["type"] = "rsa-2048" });
        AssertOpens("vault:transit/rsa", Create("vault:transit/rsa"));
        AssertFails(KeyError.Wrong, Key, () => AssertOpens("vault:transit/rsa", first));
        await vault.PostAsync("transit/keys/signing", new() { ["type"] = "ed25519" });
        AssertFails(KeyError.Invalid, "that the key can encrypt", () => Create("vault:transit/signing"));

        const string Policy = "path \"transit/encrypt/etcd\" { capabilities = [\"update\"] } "
            + "path \"transit/decrypt/etcd\" { capabilities = [\"update\"] }";
        string agent = $"{Key}?token-file={Folder.Combine("token")}";
        AssertFails(KeyError.Unavailable, "Vault Agent", () => Create(agent));
        Write("token", "s3cret-expired\n");
        AssertFails(KeyError.Invalid, Policy, () => Create(agent));
        await vault.PostAsync("sys/policies/acl/etcd", new() { ["policy"] = Policy });
        Write("token", (string)(await vault.PostAsync("auth/token/create", new() { ["policies"] = "etcd" }))!["auth"]!["client_token"]!);
        AssertOpens(agent, Create(agent));

        await vault.PostAsync("transit/keys/etcd/rotate");
        AssertOpens(agent, first);
        await vault.PostAsync("transit/keys/etcd/config", new() { ["min_decryption_version"] = 2 });
        AssertFails(KeyError.Invalid, "min_decryption_version", () => AssertOpens(agent, first));
        AssertOpens(agent, Create(agent));
        await vault.PostAsync("sys/seal");
        AssertFails(KeyError.Unavailable, "is sealed", () => Create(agent));
    }

    [Theory]
    [InlineData("502 Bad Gateway", "<html>", KeyError.Unavailable, "HTTP 502")]
    [InlineData("429 Too Many", """{"errors":["slow down,\n s3cret"]}""", KeyError.Unavailable, "slow down, …")]
    [InlineData("200 OK", "[]", KeyError.Invalid, "unexpected response")]
    [InlineData("307 Moved\r\nLocation: http://127.0.0.1:{port}/", "", KeyError.Invalid, "would get the token unencrypted")]
    public async Task Wrap_OddResponse_IsExplained(string status, string body, KeyError error, string text)
    {
        using TcpListener listener = Listen();
        Variables["VAULT_MAX_RETRIES"] = "0";
        status = status.Replace("{port}", $"{((IPEndPoint)listener.LocalEndpoint).Port}", StringComparison.Ordinal);
        Task failure = Task.Run(() => AssertFails(error, text, () => Create(Key)), TestContext.Current.CancellationToken);
        using Socket client = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        await client.ReceiveAsync(new byte[1]);
        await client.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
        await failure;
        Assert.False(listener.Pending());
    }

    [Fact]
    public async Task Wrap_ServerIsBusy_TriesThreeTimes()
    {
        using TcpListener listener = Listen();
        CancellationToken token = TestContext.Current.CancellationToken;
        Task failure = Task.Run(() => AssertFails(KeyError.Unavailable, "HTTP 502", () => Create(Key)), token);
        foreach (int status in (int[])[429, 503, 502])
        {
            Task<Socket> accepting = listener.AcceptSocketAsync(token).AsTask();
            Assert.Same(accepting, await Task.WhenAny(accepting, failure));
            using Socket client = await accepting;
            await client.ReceiveAsync(new byte[1]);
            await client.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} Busy\r\nRetry-After: 0\r\nContent-Length: 0\r\n\r\n"));
            await new NetworkStream(client).CopyToAsync(Stream.Null, token);
        }
        await failure;
    }

    [Fact]
    public void Wrap_SilentOrAbsentServer_IsUnavailable()
    {
        using TcpListener listener = Listen();
        Variables["VAULT_CLIENT_TIMEOUT"] = "50ms";
        AssertFails(KeyError.Unavailable, "does not respond within 50ms", () => Create(Key));
        (Variables["VAULT_ADDR"], Variables["VAULT_CLIENT_TIMEOUT"]) = ($"http://127.0.0.1:{Ports.Next()}", "60");
        AssertFails(KeyError.Unavailable, "cannot be reached", () => Create(Key));
    }

    private TcpListener Listen()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        (Variables["VAULT_ADDR"], Variables["VAULT_TOKEN"]) = ($"http://{listener.LocalEndpoint}", "s3cret");
        Variables["VAULT_CLIENT_TIMEOUT"] = "2m";
        return listener;
    }
}
