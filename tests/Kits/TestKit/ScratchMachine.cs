namespace Etcd.TestKit;

/// <summary>A throw-away overlay of this machine, without etcd's unit, settings and data, a network or a running systemd.</summary>
public static class ScratchMachine
{
    private const string Enter = """
        cd "$1"; script=$2; shift 2
        mount -t tmpfs layers "$PWD"; cd "$PWD"; mkdir upper work root
        mount -t overlay -o lowerdir=/,upperdir=upper,workdir=work machine root
        mount -t proc proc root/proc; mount -t tmpfs run root/run; mount -t tmpfs dev root/dev
        for name in null urandom; do touch root/dev/$name; mount --bind /dev/$name root/dev/$name; done
        mkdir -m 1777 root/dev/shm; mkdir root/given; mount --bind -o ro "$1" root/given
        dotnet=$2; shift 2
        for tool; do
          if [ -d "$tool" ]; then place=root$tool; mkdir -p "$place"; else place=root/usr/bin/${tool##*/}; touch "$place"; fi
          mount --bind -o ro "$tool" "$place"
        done
        ip link set lo up
        exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DOTNET_ROOT="$dotnet" chroot root sh -ec "$script"
        """;

    private const string Clear = """
        exec 2>&1; umask 022; cd /run
        rm -rf /etc/etcd /etc/default/etcd /var/lib/etcd /usr/lib/etcd /var/lib/dpkg/triggers/File /usr/sbin/policy-rc.d
        for folder in /etc /lib /usr/local/lib; do rm -rf $folder/systemd/system/etcd*; mkdir -p $folder/systemd/system; done
        for program in systemctl journalctl; do ln -sf true /usr/bin/$program; done
        ln -sf ../bin/echo /usr/sbin/invoke-rc.d
        : >/var/lib/dpkg/status
        getent passwd etcd >/dev/null || useradd --system --user-group etcd

        """;

    /// <summary>Runs a script there as root. It must succeed.</summary>
    /// <param name="given">A folder that it finds in <c>/given</c>.</param>
    /// <param name="tools">Programs that it finds in its path, and folders that it finds under their own names.</param>
    /// <returns>Its output and its errors.</returns>
    public static string Run(string given, string script, params string[] tools)
    {
        RealTool.RequireRoot();
        RealTool.Require("ip", "iproute2");
        using var folder = new TempDirectory();
        string dotnet = Path.GetFullPath("../../..", System.Runtime.InteropServices.RuntimeEnvironment.GetRuntimeDirectory());
        return RealTool.Run(
            RealTool.Require("unshare", "util-linux"),
            ["--mount", "--net", "--pid", "--kill-child", "sh", "-ec", Enter, "sh", folder.Path, Clear + script, given, dotnet, .. tools],
            limit: TimeSpan.FromMinutes(3)).Succeeded().Output;
    }
}
