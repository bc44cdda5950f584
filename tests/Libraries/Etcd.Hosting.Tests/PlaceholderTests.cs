using System.Diagnostics;
using Etcd.App.Commands.Check;
using Etcd.Foundation.Platform;
using Etcd.Settings;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>What systemd or the kubelet would replace in a member's settings is right or unknown, and never taken literally.</summary>
[OnlyOn(OsKind.Linux, "systemd units")]
public sealed class PlaceholderTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, SystemTest]
    [InlineData("--name=a \\\r\n--cors=b\rUser=etcd", "--name=a|--cors=b")]
    [InlineData("--name=%i-%p-%N", "--name=one-etcd-etcd@one")]
    [InlineData("--data-dir=${STATE_DIRECTORY}/%%i", "--data-dir=/var/lib/etcd/one/%i")]
    [InlineData("%d/a ${CREDENTIALS_DIRECTORY}/b", "/run/credentials/etcd@one.service/a|/run/credentials/etcd@one.service/b")]
    [InlineData("""--name=$${A} "--cors=a\"b" """, "--name=${A}|--cors=a\"b")]
    public void Unit_WithWhatHasOneMeaning_IsReadAlikeWithAndWithoutSystemd(string words, string expected)
    {
        string lines = $"StateDirectory=etcd/%i\nExecStart=/usr/bin/etcd {words}";

        Assert.Equal(expected.Split('|'), ServerLaunch.FromUnit(Unit(lines)).Arguments);
        Assert.Equal(expected.Split('|'), ReadWithoutSystemd(lines).Arguments);
    }

    [Theory]
    [InlineData("ExecStart=/usr/bin/etcd --name=%b", "%b")]
    [InlineData(@"ExecStart=/usr/bin/etcd --name=a\x41", @"\x")]
    [InlineData("ExecStart=/usr/bin/etcd --data-dir=${HOME}/data", "$HOME")]
    [InlineData("Environment=ETCD_NAME=%v\nExecStart=/usr/bin/etcd", "%v")]
    [InlineData("PassEnvironment=ETCD_NAME\nExecStart=/usr/bin/etcd", "PassEnvironment=ETCD_NAME")]
    [InlineData("EnvironmentFile=-%h/etcd.conf\nExecStart=/usr/bin/etcd", "%h")]
    public void Unit_WithWhatOnlySystemdKnows_IsUnknownWithoutItsMember(string lines, string placeholder) => Assert.Contains(
        $"what {placeholder} stands for", Assert.Throws<SettingsException>(() => ReadWithoutSystemd(lines)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("ExecStart=/usr/bin/etcd\n  --client-cert-auth=true")]
    [InlineData("ExecStart=/usr/bin/etcd \\ \n  --client-cert-auth")]
    [InlineData("\u3000User=etcd\nExecStart=/usr/bin/etcd")]
    public void Unit_WithAnOddLine_IsUnknownWithoutSystemd(string lines) => Assert.Contains(
        "systemd cannot be asked", Assert.Throws<SettingsException>(() => ReadWithoutSystemd(lines)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("93a894094874449090caf2fc93cab553", true)]
    [InlineData("1414258818a240cd900bce862db5c7b9", true)] // From systemd 262 on.
    [InlineData("5a1c6a86df9d4096b1d5a65e0862f19a", false)]
    [InlineData("00000000000000000000000000000001", null)]
    public void Credential_NeedsATpm_ByItsKind(string id, bool? needsTpm)
    {
        File.WriteAllText(_folder.Combine("key"), Convert.ToBase64String(Convert.FromHexString(id)));

        Assert.Equal(needsTpm, new UnitCredential("key", _folder.Combine("key"), IsEncrypted: true).NeedsTpm());
    }

    [Fact, SystemTest]
    public void Unit_OfAnInstance_HasTheDropInsOfItsTemplateAndOfAllServices()
    {
        string unit = Unit("ExecStart=/usr/bin/etcd ${A} ${B}");
        foreach ((string owner, string name) in new[] { ("etcd@.service", "A"), ("service", "B") })
        {
            Directory.CreateDirectory(_folder.Combine($"{owner}.d"));
            File.WriteAllText(_folder.Combine($"{owner}.d/{name}.conf"), $"[Service]\nEnvironment={name}={owner}");
        }

        Assert.Equal(["etcd@.service", "service"], ServerLaunch.FromUnit(unit).Arguments);
    }

    [Theory, SystemTest]
    [InlineData("env: [{name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]")]
    [InlineData("envFrom: [{configMapRef: {name: etcd}}]")]
    public void Manifest_WithPlaceholders_HasTheValuesOfItsRunningMember(string variables)
    {
        // A shell that waits for its input stands in for the server.
        string pod = _folder.Combine("pod.yaml");
        string script = $"echo; read line # {_folder.Path}", program = File.CreateSymbolicLink(_folder.Combine("etcd"), "/bin/sh").FullName;
        File.WriteAllText(
            pod, $"spec:\n  containers:\n  - command: [etcd, -c, '{script}', '--cors=$(POD_IP)']\n    {variables}\n");
        Assert.Contains(
            "what --cors=$(POD_IP) stands for",
            Assert.Throws<SettingsException>(() => ServerLaunch.FromManifest(pod)).Message, StringComparison.Ordinal);

        ProcessStartInfo start = Programs.Prepare(program, "-c", script, "--cors=10.0.0.1");
        start.Environment["ETCD_NAME"] = "pod-0";
        start.RedirectStandardInput = start.RedirectStandardOutput = true;
        using Process member = Process.Start(start)!;
        member.StandardOutput.ReadLine();
        var launch = ServerLaunch.FromManifest(pod);
        member.StandardInput.Close();

        Assert.Equal(("--cors=10.0.0.1", "pod-0"), (launch.Arguments[^1], launch.Variables["ETCD_NAME"]));
    }

    [Fact]
    public void NeededPaths_AreThoseWithoutWhichSystemdFails() => Assert.Equal(
        ["/bin/pre", "/usr/bin/etcd", "/var/log/own", "/run/a", "/etc/b", "/srv/mounted"],
        ServiceUnit.FindNeededPaths(UnitFiles.Open(Unit("""
            ExecStartPre=+/bin/pre /argument
            ExecStartPost=-/bin/optional
            ExecStart=/usr/bin/etcd
            StandardOutput=append:/var/log/own/etcd.log
            StandardError=journal
            StateDirectory=etcd/one
            WorkingDirectory=/var/lib/etcd
            ReadWritePaths=-/optional /run/a
            BindReadOnlyPaths=/etc/b:/inside
            [Unit]
            AssertPathExists=/srv/mounted
            ConditionPathExists=!/etc/stop
            """))));

    [Fact]
    public void TrialUnit_HasTheServicesOwnLines_AndNothingThatActs()
    {
        var service = ServerLaunch.FromUnitFiles(UnitFiles.Open(Unit("""
            CapabilityBoundingSet=
            NetworkNamespacePath=/run/netns/%N
            Restart=always
            RemoveIPC=yes
            ExecStartPre=/bin/false
            StateDirectory=. not-there
            ExecStart=-+/usr/bin/etcd --name %b-%i $MORE
            """)));

        string[] lines = TrialUnit.Write(service, ["/new etcd", "check"], ["Environment=A=b"], "/report").Split('\n');

        Assert.Equal(
            [
                "[Service]", "Environment=\"STATE_DIRECTORY=/var/lib/.:/var/lib/not-there\"", "CapabilityBoundingSet=",
                "NetworkNamespacePath=/run/netns/etcd@one", "ReadWritePaths=\"/var/lib/.\"", "StateDirectory=\"not-there\"",
                "Environment=A=b",
            ],
            lines.TakeWhile(static line => line != "Type=oneshot"));
        Assert.Equal("ExecStart=+\"/new etcd\" \"check\" --name %b-%i $MORE", lines[^2]);
        Assert.EndsWith("@one.service", TrialUnit.NameFor(service.Unit!.Files), StringComparison.Ordinal);
    }

    private ServerLaunch ReadWithoutSystemd(string lines) => ServerLaunch.FromUnitFiles(UnitFiles.Open(Unit(lines))).WithoutPlaceholders();

    private string Unit(string lines)
    {
        File.WriteAllText(_folder.Combine("etcd@one.service"), $"[Service]\n{lines}\n");
        return _folder.Combine("etcd@one.service");
    }
}
