using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Etcd.Foundation.Health;

namespace Etcdctl.Tests.Real;

[SystemTest]
public sealed class EncryptionTests(RealEtcdFixture go) : IDisposable
{
    private readonly OurMembers _members = new();

    public void Dispose() => _members.Dispose();

    [Fact]
    public async Task Status_GosEtcd_SaysThatItCannotEncrypt()
    {
        ToolResult result = await Tool.RunAsync("encryption", "status", "--endpoints", (await go.ServerAsync()).Endpoint);
        Assert.Equal(1, result.Code);
        Assert.EndsWith(": runs Go's etcd, which cannot encrypt\n", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task RecoveryKeys_ThatDiffer_AreReportedByDoctorAndTheSecurityCheck()
    {
        string key = NewKey("key"), endpoint = _members.Start(["a", "b"], name => [key, NewRecoveryKey(name)])[0];
        await OurMembers.UntilAsync(endpoint, "member a and member b differ in their recovery key", "doctor");
        await OurMembers.UntilAsync(endpoint, "and another member has another", "doctor", "--security");
    }

    [Fact]
    public async Task Status_RightAfterTheKeyFileHasChanged_IsNotDone()
    {
        string endpoint = _members.Start(["a"], _ => [NewKey("key")])[0];
        await MembersAsync(endpoint);
        NewKey("key");
        await Task.Delay(HealthChecks.RefreshPause * 1.1, TestContext.Current.CancellationToken);
        ToolResult status = await Tool.RunAsync("encryption", "status", "--endpoints", endpoint);
        Assert.StartsWith("a: failing", status.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rotate_OneMemberIsOff_RotatesNone()
    {
        string key = NewKey("key"), endpoint = _members.Start(["a", "b"], name => name == "a" ? [key] : [])[0];
        ToolResult status = await OurMembers.UntilAsync(
            endpoint, "b: off; start it with --encryption-key\nwarning: a member", "encryption", "status");
        Assert.Equal(1, status.Code);
        ToolResult rotation = await OurMembers.UntilAsync(endpoint, "no key was rotated: b: off", "encryption", "rotate");
        Assert.Equal(1, rotation.Code);
    }

    [Fact]
    public async Task Rotate_AskedOfOneMember_RenewsAllAndTakesUpTheFilesFirstKey()
    {
        string key = NewKey("key"), path = _members.Folder.Combine("key"), endpoint = _members.Start(["a", "b"], _ => [key])[0];
        JsonArray before = await MembersAsync(endpoint);
        string old = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            path + ".new", $"{RandomNumberGenerator.GetHexString(64)}\n{old}", TestContext.Current.CancellationToken);
        File.Move(path + ".new", path, overwrite: true);

        ToolResult rotation = await OurMembers.UntilAsync(endpoint, "b: done, with the new data key", "encryption", "rotate");

        Assert.Equal(0, rotation.Code);
        Assert.All(before.Zip(await MembersAsync(endpoint)), static pair =>
        {
            Assert.NotEqual((string?)pair.First!["dataKey"], (string?)pair.Second!["dataKey"]);
            Assert.NotEqual((string?)pair.First["key"], (string?)pair.Second["key"]);
        });
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string metrics = await http.GetStringAsync(new Uri($"{endpoint}/metrics"), TestContext.Current.CancellationToken);
        Assert.Contains("\netcd_encryption_old_key_files 0\n", metrics, StringComparison.Ordinal);
        File.Delete(path);
        await OurMembers.UntilAsync(endpoint, $"{path} does not exist", "encryption", "rotate");
    }

    [Fact]
    public async Task Rotate_OnlyOneMemberHasTheNewKey_Warns()
    {
        string old = RandomNumberGenerator.GetHexString(64), path = _members.Folder.Combine("a.key");
        File.WriteAllText(path, old);
        File.WriteAllText(_members.Folder.Combine("b.key"), old);
        string endpoint = _members.Start(["a", "b"], name => [$"--encryption-key=file:{_members.Folder.Combine($"{name}.key")}"])[0];
        await MembersAsync(endpoint);
        File.WriteAllText(path + ".new", $"{RandomNumberGenerator.GetHexString(64)}\n{old}");
        File.Move(path + ".new", path, overwrite: true);

        ToolResult rotation = await OurMembers.UntilAsync(endpoint, "b: done, with the new data key", "encryption", "rotate");

        Assert.StartsWith("warning: the members have different keys", rotation.Error, StringComparison.Ordinal);
    }

    private static async Task<JsonArray> MembersAsync(string endpoint)
    {
        ToolResult status = await OurMembers.UntilAsync(endpoint, "\"done\":true", "encryption", "status", "--wait", "-w", "json");
        Assert.Equal(0, status.Code);
        return JsonNode.Parse(status.Output)!["members"]!.AsArray();
    }

    private string NewRecoveryKey(string name)
    {
        using var pair = RSA.Create(3072);
        File.WriteAllText(_members.Folder.Combine($"{name}.pem"), pair.ExportSubjectPublicKeyInfoPem());
        return $"--encryption-recovery-key=file:{_members.Folder.Combine($"{name}.pem")}";
    }

    private string NewKey(string name)
    {
        File.WriteAllText(_members.Folder.Combine(name), RandomNumberGenerator.GetHexString(64));
        return $"--encryption-key=file:{_members.Folder.Combine(name)}";
    }
}
