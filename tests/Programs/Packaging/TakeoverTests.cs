using Etcd.TestKit;

namespace Packaging;

/// <summary>An installation takes nothing from the operator: no unit, no settings, and no owner or mode.</summary>
[Collection(nameof(SharedPackages))]
public sealed class TakeoverTests(Packages packages)
{
    private const string Functions = """
        deb() { dpkg --force-depends --force-confnew --force-unsafe-io -i /given/*.deb; }
        put() { command rpm --force-debian --upgrade --replacepkgs --nodeps "$@"; }
        rpm() { put /given/*.rpm; }
        tarball() { tar -xzf /given/*.tar.gz; etcd-*/install.sh "$@"; }
        loaded() { for folder in /etc /usr/local/lib /lib; do ls $folder/systemd/system/etcd.service 2>/dev/null && break; done; }
        own_unit() { printf '[Service]\nUser=etcd\nExecStart=/usr/bin/etcd --config-file /etc/etcd/mine.yml\n'; }
        mkdir /etc/etcd; touch /etc/etcd/etcd.conf /usr/bin/etcd

        """;

    [Theory]
    [InlineData("deb", "/lib")]
    [InlineData("rpm", "/lib")]
    [InlineData("tarball", "/lib")]
    [InlineData("tarball --prefix /usr", "/lib")]
    [InlineData("tarball; tarball --remove", "/usr/local/lib")]
    public void OwnUnit_StillCounts(string install, string folder) =>
        Run($"own_unit >{folder}/systemd/system/etcd.service; {install}; own_unit | cmp - $(loaded)");

    [Theory]
    [InlineData("deb")]
    [InlineData("rpm")]
    [InlineData("tarball")]
    public void OurUnit_IsKeptOnlyIfItWasEdited(string install) => Run($"""
        {install}; {install} >said 2>&1
        if grep -i 'your unit' said; then exit 1; fi
        echo MemoryMax=1G >>$(loaded); {install}; grep MemoryMax $(loaded)
        """);

    [Fact]
    public void Deb_OverAMaskedOwnUnit_StopsWithACommandThatKeepsIt() => Run("""
        own_unit >/lib/systemd/system/etcd.service; ln -s /dev/null /etc/systemd/system/etcd.service
        if deb 2>said; then exit 1; fi
        grep '^  cp ' said | sh; deb; own_unit | cmp - $(loaded)
        """);

    [Theory]
    [InlineData("true", "etcd start")]
    [InlineData("mkdir -p /srv/d/member; touch /srv/d/member/db; echo 'data-dir: /srv/d' >/etc/etcd/etcd.conf", "newer data in /srv/d")]
    [InlineData("echo 'echo _CMDLINE=etcd --cert-file=a' >fake; install fake /usr/bin/journalctl", "last ran with --cert-file")]
    public void Deb_AfterAptHasRemovedTheUnit_StartsOnlyIfNoSettingsAreLost(string before, string said)
    {
        string output = Run($"{before}; deb");

        Assert.Contains(said, output, StringComparison.Ordinal);
        Assert.Equal(before == "true", output.Contains("etcd start", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("deb")]
    [InlineData("rpm")]
    [InlineData("tarball")]
    public void OwnersAndModes_Stay(string install) => Run($"""
        mkdir -p /var/lib/etcd/other; touch /usr/local/bin/etcdctl
        set -- /etc/etcd /etc/etcd/etcd.conf /var/lib/etcd /usr/local/bin/etcdctl
        chown daemon:daemon "$@"; chmod 750 "$@"; stat -c '%n %a %U:%G' "$@" >before
        {install}; stat -c '%n %a %U:%G' "$@" | diff before -
        """);

    [Theory]
    [InlineData("Environment=A=1 \"ETCD_DATA_DIR=/var/lib/etcd/prod\"")]
    [InlineData("EnvironmentFile=-/etc/mine")]
    public void Deb_WithDropIns_StartsOnTheirDataWithTheirRights(string line) => Run($"""
        cd /etc/systemd/system; mkdir -p etcd.service.d /var/lib/etcd/prod/member/wal/0; echo ETCD_DATA_DIR=/var/lib/etcd/prod >/etc/mine
        printf '%s\n' '[Service]' User=root '{line}' >etcd.service.d/override.conf
        deb | grep 'etcd start'
        for kept in StateDirectory= Group= CapabilityBoundingSet=~; do grep -x $kept etcd.service.d/00-*; done
        """);

    [Fact]
    public void Tarball_BesideTheUnitOfDebian_FindsItsData() => Run("""
        printf '%s\n' '[Service]' Environment=ETCD_DATA_DIR=/var/lib/etcd/default ExecStart=/usr/bin/etcd >/lib/systemd/system/etcd.service
        mkdir -p /var/lib/etcd/default/member/wal/0; tarball; /usr/local/lib/etcd/check-data
        """);

    [Fact]
    public void Tarball_UnderAStrictUmask_InstallsWhatTheServiceCanRun() =>
        Run("umask 077; tarball --prefix /opt/new; runuser -u etcd -- test -x /opt/new/bin/etcd; /opt/new/lib/etcd/check-data");

    [Fact]
    public void Rpm_OverAPackageWithOtherSettings_KeepsItsUnitAndItsFiles() => Run("""
        mkdir -p tree/etc/etcd tree/usr/lib/systemd/system; rm -r /etc/etcd
        own_unit >tree/usr/lib/systemd/system/etcd.service; echo '# old' | tee tree/etc/etcd/mine.yml >tree/etc/etcd/etcd.conf
        printf '%s\n' Name:etcd Version:3.5 Release:1 Summary:old License:none %description old %files \
          '%defattr(640, root, etcd, 750)' '%config(noreplace) /etc/etcd' /usr/lib/systemd/system/etcd.service >old.spec
        rpmbuild --quiet -bb --buildroot /run/tree --define '_topdir /run' old.spec; put RPMS/*/*.rpm
        echo 'name: mine' >/etc/etcd/mine.yml
        list() { stat -c '%n %a %G' /etc/etcd /etc/etcd/etcd.conf /etc/etcd/mine.yml; cat /etc/etcd/*.conf /etc/etcd/*.yml $(loaded); }
        list >before; rpm; list | diff before -
        """);

    private string Run(string script) => ScratchMachine.Run(packages.Output, Functions + script, Path.GetDirectoryName(Packages.Server)!);
}
