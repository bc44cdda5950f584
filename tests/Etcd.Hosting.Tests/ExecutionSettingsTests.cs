using Etcd.Settings;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>What <c>etcd check</c> gives its transient unit. packaging/try-packages.sh runs it under systemd.</summary>
public sealed class ExecutionSettingsTests
{
    [Theory]
    [InlineData("CapabilityBoundingSet=", "CapabilityBoundingSet=")]
    [InlineData("AmbientCapabilities=CAP_A\nAmbientCapabilities=CAP_B", "AmbientCapabilities=CAP_A CAP_B")]
    [InlineData("LoadCredential=key:/%N.key\nRestart=always\nExecStartPre=/bin/false", "LoadCredential=key:/etcd.key")]
    [InlineData("StateDirectory=. not-there", "ReadWritePaths=\"/var/lib/.\"|StateDirectory=\"not-there\"")]
    [InlineData("DynamicUser=yes", null)]
    public void Read_CopiesWhatTheProgramSees_AndNothingThatActs(string lines, string? expected)
    {
        using var folder = new TempDirectory();
        File.WriteAllText(folder.Combine("etcd.service"), $"[Service]\nExecStart=/usr/bin/etcd\n{lines}\n");

        Assert.Equal(expected?.Split('|'), ServiceUnit.Read(folder.Combine("etcd.service"), [], "host").ExecutionSettings);
    }
}
