using Etcd.App.Commands.Service;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

public sealed class SettingsFileTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    private string Path => _folder.Combine("settings");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("# mine", "name", "it's", "# mine\nname: 'it''s'\n")]
    [InlineData("name: a # first\r\nmine: 1\r\n", "name", "b", "# name: a # first\nmine: 1\nname: 'b'\n")]
    [InlineData("name: a\n", "name", "a", "name: a\n")]
    [InlineData("other-names:\n- x\n\n- y\nname: a\n", "other-names", null, "# other-names:\n# - x\n# \n# - y\nname: a\n")]
    [InlineData("environment:\n    AWS_A: x\n\nname: a\n", "AWS_B", "y", "environment:\n    AWS_A: x\n    AWS_B: 'y'\n\nname: a\n")]
    [InlineData("environment:\n# old\n  AWS_A: x\n", "AWS_A", "y", "environment:\n# old\n#   AWS_A: x\n  AWS_A: 'y'\n")]
    [InlineData("", "cluster-name", "a\n\"\e", "cluster-name: \"a\\u000a\\u0022\\u001b\"\n")]
    [InlineData("", "peer-cert-file", "/p", "peer-transport-security:\n  cert-file: '/p'\n")]
    [InlineData("", "watch-progress-notify-interval", "5s", "watch-progress-notify-interval: 5000000000\n")]
    public void Yaml_Changed_KeepsEveryLine(string before, string name, string? value, string after) =>
        Assert.Equal(after, Change(before, isYaml: true, name, value));

    [Theory]
    [InlineData("ETCD_NAME=a\nMINE=1", "name", "b", "# ETCD_NAME=a\nMINE=1\nETCD_NAME=\"b\"\n")]
    [InlineData("ETCD_NAME=a\\\nb\n", "name", null, "# ETCD_NAME=a\\\n# b\n")]
    [InlineData("", "VAULT_TOKEN", "a$\"b", "VAULT_TOKEN=\"a\\$\\\"b\"\n")]
    public void Variables_Changed_KeepEveryLine(string before, string name, string? value, string after) =>
        Assert.Equal(after, Change(before, isYaml: false, name, value));

    /// <summary>Systemd is asked whether this machine's unit reads the file.</summary>
    [Fact, SystemTest]
    public void Variables_OfAShell_AreExportedToo() => Assert.Equal(
        "export ETCD_NAME=a\nexport ETCD_CA_DIR=\"/c\"\n", Change("export ETCD_NAME=a\n", isYaml: false, "ca-dir", "/c"));

    [Theory]
    [InlineData("{\"name\": \"a\"}")]
    [InlineData("name: a\n---\nname: b\n")]
    public void Yaml_WhereAnAddedLineWouldNotCount_IsLeftAlone(string before)
    {
        Assert.Throws<BootException>(() => Change(before, isYaml: true, "ca-dir", "/c"));
        Assert.Equal(before, File.ReadAllText(Path));
    }

    [Fact]
    public void Variables_OfAUnit_AreNeverExported()
    {
        File.WriteAllText(Path, "export ETCD_NAME=a\n");
        var file = new SettingsFile(Path, isYaml: false, isOfUnit: true);

        file.Set("ca-dir", "/c");
        file.Save();

        Assert.Equal(["ca-dir"], file.Values.Keys);
        Assert.Equal("export ETCD_NAME=a\nETCD_CA_DIR=\"/c\"\n", File.ReadAllText(Path));
    }

    private string Change(string before, bool isYaml, string name, string? value)
    {
        File.WriteAllText(Path, before);
        var file = new SettingsFile(Path, isYaml);
        file.Set(name, value);
        file.Save();
        return File.ReadAllText(Path);
    }
}
