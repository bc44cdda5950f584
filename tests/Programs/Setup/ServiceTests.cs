using Etcd.TestKit;

namespace Setup;

/// <summary><c>etcd init</c> and <c>etcd check</c> see what the packaged service will see.</summary>
public sealed class ServiceTests
{
    [Fact]
    public void Init_WithExportedLines_StopsWithAFixAndThenKeepsTheFolderClosed() => Run("""
        chmod 750 /etc/etcd; echo 'export ETCD_LEADER_PRIORITY=1' >$conf; echo 'max-txn-ops: 7' >/etc/etcd/etcd.yaml
        fails init; says 'line 1, which begins with export'; test ! -e /etc/etcd/ssl
        grep -o "sed -i.*conf" said | sh
        init >said; says 'Start it'; says 'max-txn-ops is only in /etc/etcd/etcd.yaml'
        grep ^ETCD_LEADER_PRIORITY= $conf; grep ^ETCD_CERT_FILE= $conf
        test $(stat -c %a /etc/etcd) = 750
        chown root /etc/etcd/ssl; chmod 755 /etc/etcd/ssl; fails /given/etcd check; says 'could not renew'
        grep -o 'chown .*' said | sh; /given/etcd check
        """);

    [Fact]
    public void Init_WithAFileFromWindowsThatSwitchesTheAuditLogOff_IsReady() => Run("""
        printf '\357\273\277ETCD_AUDIT_LOG_PATH=""\r\n' >$conf
        init >said; says 'Start it'; test "$(grep AUDIT $conf)" = 'ETCD_AUDIT_LOG_PATH=""'
        """);

    [Fact]
    public void Init_ForAnotherUser_GoesByTheGroupsOfTheUnit() => Run("""
        chmod 700 /etc/etcd; drop_in "$(printf 'User=daemon\nSupplementaryGroups=mail')"
        openssl rand -hex 32 >key; install -m 640 -g mail key /etc/key; echo ETCD_ENCRYPTION_KEY=file:/etc/key >$conf
        init >said; says 'Start it'; test $(stat -c %a:%G /etc/etcd) = 710:etcd
        chgrp daemon /etc/key; fails /given/etcd check; says /etc/key
        """);

    [Fact]
    public void Init_WhereADropInNamesAConfigFile_IsNotReady() => Run("""
        echo 'name: a' >/etc/other.yaml; drop_in Environment=ETCD_CONFIG_FILE=/etc/other.yaml
        fails init; says 'not ready'; says 'reads /etc/other.yaml instead'
        """);

    [Fact]
    public void Check_NamesEachSettingThatSystemdSkips_AndNoValue() => Run("""
        printf '\357\273\277ETCD_NAME=secret\nETCD_CORS=secret,\\\r\nb\r\n' >/etc/default/etcd
        printf '%s\n' 'encryption-key: secret' '--key-file secret' '# old \' ETCD_MAX_TXN_OPS=7 'ulimit -n 9' >$conf
        echo 'export VAULT_TOKEN=secret' >/etc/etcd/1.env; drop_in 'EnvironmentFile=-/etc/etcd/*.env'
        fails /given/etcd check
        for name in ETCD_NAME ETCD_CORS encryption-key key-file ETCD_MAX_TXN_OPS VAULT_TOKEN; do says "problem.*would lack.* $name"; done
        says 'warning.*line 5'; test $(grep -c 'systemd.*secret' said) = 0
        """);

    [Theory]
    [InlineData(@"ExecStart=/usr/bin/etcd\n  --auth-token=secret", "line 4; the service would lack auth-token")]
    [InlineData(@"ExecStart=/usr/bin/etcd \\ \n  --client-cert-auth", "line 4; the service would lack client-cert-auth")]
    [InlineData(@"ExecStart=/usr/bin/etcd \\\n\302\240--client-cert-auth", "is not a valid flag")]
    [InlineData(@"ExecStart=/usr/bin/etcd\n\343\200\200EnvironmentFile=/etc/tls", "line 4; the service would lack EnvironmentFile")]
    [InlineData(@"ExecStart=/usr/bin/etcd\nEnvironment=A=b \\\nEnvironmentFile=/etc/secret", "line EnvironmentFile= for a variable")]
    [InlineData(@"ExecStart=/usr/bin/etcd\nEnvironment=ETCD_CORS = secret", "would lack a variable of it$")]
    [InlineData(@"ExecStart=/usr/bin/etcd\nEnviromentFile=-/etc/tls", "line 4; the service would lack EnviromentFile")]
    [InlineData(@"ExecStart=/usr/bin/etcd\nEnvironment=ETCD_CORS=a secret", "line 4; the service would lack a variable of it")]
    public void Check_OfAUnitThatSystemdReadsOtherwise_Fails_AndShowsNoValue(string lines, string problem) => Run($"""
        install -d -o etcd /var/lib/etcd; drop_in "$(printf 'ExecStart=\n{lines}')"
        fails env SYSTEMD_LOG_COLOR=1 /given/etcd check; says 'problem.*{problem}'; test $(grep -c secret said) = 0
        """);

    [Fact]
    public void Check_AdmitsCommentsInAnyEncoding_ButNoValueThatIsNotText() => Run("""
        install -d -o etcd /var/lib/etcd; printf '# \263\311\n' >$conf; drop_in "$(cat $conf)"
        /given/etcd check >said; says 'Found no problem'
        printf 'ETCD_NAME=\263\311\n' >>$conf; fails /given/etcd check; says "$conf line 2 has bytes that are not UTF-8"
        """);

    [Fact]
    public void Check_OfASkippedLineWithoutASettingOfTheMember_OnlyWarns() => Run("""
        install -d -o etcd /var/lib/etcd; drop_in "$(printf 'Restart=always # mine\n[Unit]\nDocumentation=example.com/etcd')"
        /given/etcd check >said; says 'warning.*line 2'; says 'warning.*line 4'
        drop_in "$(printf 'ProtectSytem=strict\nRestrictTomorrowID=yes')"
        /given/etcd check >said; says 'warning.*line 2'; says 'warning.*line 3'
        """);

    [Fact]
    public void Check_WarnsOfAnIgnoredDropIn_AnUntriedCommand_AndAShellThatStays() => Run("""
        install -d -o etcd /var/lib/etcd; touch /etc/systemd/system/etcd.service.d/override
        drop_in "$(printf '%s\n' ExecStartPre=/bin/true ExecStart= 'ExecStart=/bin/sh -c /usr/bin/etcd')"; /given/etcd check >said
        says 'warning.*ignores.*override'; says 'warning.*ExecStartPre= were not tried'; says 'warning.*without exec'
        """);

    [Fact]
    public void Check_OfAnUntriedCommand_FailsIfItHasChangedSinceTheMemberStarted() => Run("""
        export ETCD_DATA_DIR=/var/lib/etcd/default; install -d -o etcd /var/lib/etcd; own=/etc/systemd/system/etcd.service.d
        cp /bin/true /srv/prepare; drop_in "$(printf '%s\n' ExecStartPre=/srv/prepare ExecStartPre=/bin/true)"
        printf '[Service]\nExecStartPost=/bin/false\n' >$own/post.off; sleep 0.1
        setpriv --reuid etcd --regid etcd --clear-groups /given/etcd 2>log &
        until grep -qs 'ready to serve' log; do kill -0 $!; sleep 0.1; done
        touch /bin/true /lib/systemd/system/etcd.service; printf '[Service]\nExecStartPre=-/bin/false\n' >$own/optional.conf
        /given/etcd check >said; says 'warning.*ExecStartPre= were not tried'
        touch /srv/prepare; mv $own/post.off $own/post.conf
        printf '%s\n' [Service] ExecStart= 'ExecStart=/bin/sh -c /usr/bin/etcd' >$own/shell.conf
        fails /given/etcd check; says 'problem  /srv/prepare has changed.*ExecStartPre='; says 'problem.*post.conf has.*ExecStartPost='
        says 'problem.*shell.conf has changed.*without exec'; says 'fix.*restart it yourself'; says 'fix.*write exec'
        """);

    [Fact]
    public void Commands_AskSystemdOnceForEachStateOfTheUnit() => Run("""
        mv /usr/bin/systemd-analyze /srv
        printf '#!/bin/sh\necho >>/run/asked; exec /srv/systemd-analyze "$@"\n' >/usr/bin/systemd-analyze; chmod +x /usr/bin/systemd-analyze
        init; test $(wc -l <asked) = 2
        rm asked; /given/etcd check; test $(wc -l <asked) = 1
        """);

    [Theory]
    [InlineData("ExecStart=/usr/bin/etcd --name b", "more than one ExecStart")]
    [InlineData("WorkingDirectory=relative", "fatal error")]
    public void Check_OfAUnitThatSystemdRejects_Fails_AlsoBeforeItIsInstalled(string line, string problem) => Run($"""
        printf '%s\n' [Service] 'ExecStart=/usr/bin/etcd --data-dir /srv/a' >/srv/draft.service; /given/etcd check --unit /srv/draft.service
        echo '{line}' >>/srv/draft.service
        fails /given/etcd check --unit /srv/draft.service; says 'systemd would not start the unit.*{problem}'
        """);

    [Fact]
    public void Paths_OfAUnitThatStartsAnotherProgram_AreIncomplete() => Run("""
        drop_in "$(printf 'ExecStart=\nExecStart=/usr/bin/nice /usr/bin/etcd --data-dir /srv/a')"
        /given/etcd check --paths >said 2>&1 || echo "code $?" >>said; says 'code 3'; says 'starts another program'
        """);

    [Fact]
    public void Check_TakesDropInsAndSpecifiersFromSystemd() => Run("""
        cd /etc/systemd/system; mkdir etcd2.service.d; ln -s /lib/systemd/system/etcd.service etcd2.service
        printf '%s\n' '[Service]' 'Environment=ETCD_DATA_DIR=/srv/%v\x41' >etcd2.service.d/own.conf
        /given/etcd check --paths >said; says "^data-dir /srv/$(uname -r)A$"
        """);

    [Fact]
    public void Service_StartedBeforeTheCompanyHasSigned_SaysThatTheSetUpIsUnfinished() => Run("""
        /given/etcd init --name a --address 127.0.0.1 --ca-request request.csr; install -d -o etcd /var/lib/etcd /var/log/etcd
        set -a; . $conf; fails setpriv --reuid etcd --regid etcd --clear-groups /given/etcd; says 'set-up of this member did not finish'
        """);

    [Fact]
    public void Check_FindsPathsOutsideTheSandbox_InFlagsAndConfigFiles() => Run("""
        ln -s /home /srv/link; echo 'DAEMON_ARGS=--wal-dir /srv/link/wal' >$conf
        fails /given/etcd check; says 'wal-dir names a path .* hides'
        echo 'data-dir: /usr/local/data' >$conf; echo ETCD_CONFIG_FILE=$conf >/etc/default/etcd
        fails /given/etcd check; says 'data-dir names a path .* read-only'
        drop_in ReadWritePaths=/usr/local/data; fails /given/etcd check; says 'cannot access data directory'
        grep -o 'install -d .*' said | sh; /given/etcd check
        """);

    [Fact]
    public void Check_SnapshotFileOfRoot_NeedsOnlyToBeReadable() => Run("""
        echo ETCD_DATA_DIR=/var/lib/etcd >$conf; mkdir -p /var/lib/etcd/member/snap; chown -R etcd /var/lib/etcd
        snap=/var/lib/etcd/member/snap/0000000000000003-0000000000000065.snap
        install -m 600 /dev/null $snap; fails /given/etcd check; says '65.snap belongs to user root'
        chmod 644 $snap; /given/etcd check
        """);

    [Fact]
    public void Check_FindsWhatWouldEndTheStart_AndAReadableSecret() => Run("""
        install -d -o etcd /var/lib/etcd
        echo ETCD_LOG_OUTPUTS=/var/log/new.log >$conf; fails /given/etcd check; says 'new.log: permission denied'
        echo ETCD_AUDIT_LOG_PATH=/var/log/new/audit.log >$conf; fails /given/etcd check; says 'cannot create the audit log'
        echo ETCD_INITIAL_CLUSTER=other=http://localhost:2380 >$conf; fails /given/etcd check; says "couldn't find local name"
        echo AWS_SECRET_ACCESS_KEY=x >$conf; /given/etcd check >said; says 'every user can read AWS_SECRET_ACCESS_KEY'
        grep -o 'chmod .*' said | sh; /given/etcd check >said; says 'Found no problem'
        """);

    [Fact]
    public void Archive_WithAClosedFolderInside_IsWritten_AndTheFixOpensOnlyItsOwn() => Run("""
        install -d -o etcd /var/lib/etcd /srv/archive; install -d -m 700 /srv/archive/other; touch /srv/archive/other/file
        setpriv --reuid etcd --regid etcd --clear-groups /given/etcd --data-dir /var/lib/etcd/a --archive-url file:///srv/archive 2>log &
        member=$!; until grep -q 'archived a base\|failed to' log; do kill -0 $member; sleep 0.1; done; kill $member; wait $member || true
        grep 'archived a base' log
        chown root:root /srv/archive/timeline-0001; chmod 700 /srv/archive/timeline-0001
        printf 'ETCD_DATA_DIR=/var/lib/etcd/a\nETCD_ARCHIVE_URL=file:///srv/archive\n' >$conf; drop_in ReadWritePaths=/srv/archive
        fails /given/etcd check; says 'may not read all of the archive'
        grep -o 'find /srv.*' said | sh; /given/etcd check
        test $(stat -c %U /srv/archive/other) = root
        """);

    [Fact]
    public void Check_WithAKeyThatDoesNotOpenTheData_FailsBeforeAndAfterTheStop() => Run("""
        umask 077; openssl rand -hex 32 >key; openssl rand -hex 32 >other
        /given/etcd --encryption-key file:key 2>log & member=$!
        until grep -q 'ready to serve' log; do kill -0 $member; sleep 0.1; done
        only_its_key_passes() {
          /given/etcd check -- --encryption-key file:key
          fails /given/etcd check -- --encryption-key file:other; says 'wrong encryption key'
          fails /given/etcd check --; says encrypt
        }
        fails /given/etcd check -- --encryption-key file:key --force-new-cluster; says 'removes all other members'
        only_its_key_passes; kill $member; wait; only_its_key_passes
        """);

    [Fact]
    public void Check_BeforeUnsealingOnAFullDisk_Fails() => Run("""
        mount -t tmpfs -o size=1m small /srv; openssl rand -hex 32 >key
        /given/etcd init --name a --address 127.0.0.1 --dir /srv/a --seal-keys --encryption-key file:key
        sed -i 's/^seal-keys.*/seal-keys: false/' /srv/a/etcd.yaml; /given/etcd check --config-file /srv/a/etcd.yaml
        fails cp /dev/urandom /srv/filler
        fails /given/etcd check --config-file /srv/a/etcd.yaml; says 'could not unseal'
        """);

    [Fact]
    public void Check_WarnsOfAFileThatARebootDeletes_UnlessTheUnitDeclaresIt() => Run("""
        install -d -o etcd /var/lib/etcd; openssl rand -hex 32 >key; install -o etcd -m 400 key /dev/shm/key
        echo ETCD_ENCRYPTION_KEY=file:/dev/shm/key >$conf
        /given/etcd check >said; says 'warning  a reboot deletes /dev/shm/key; '
        drop_in RemoveIPC=yes; /given/etcd check >said; says 'RemoveIPC= does so at each stop'
        printf '[Unit]\n%s\n' $(grep -o 'X-MadeAtBoot=[^ ]*' said) >/etc/systemd/system/etcd.service.d/own.conf
        /given/etcd check >said; says 'Found no problem'
        install -d -o etcd /run/logs; echo ETCD_LOG_OUTPUTS=/run/logs/etcd.log >>$conf
        echo '[Service]' >/run/generated; ln -s /run/generated /etc/systemd/system/etcd.service.d/linked.conf
        /given/etcd check >said; says 'a reboot deletes /run/logs, /etc/systemd/system/etcd.service.d/linked.conf;'
        """);

    [Fact]
    public void Check_BesideARunningMember_KnowsItsPortsFromOthers() => Run("""
        mkdir a b; serve() { /given/etcd "$@" 2>log & until grep -q 'ready to serve' log; do kill -0 $!; sleep 0.1; done; rm log; }
        serve --data-dir a; serve --data-dir b --listen-peer-urls http://127.0.0.1:2 --listen-client-urls http://127.0.0.1:1 \
          --advertise-client-urls http://127.0.0.1:1
        /given/etcd check -- --data-dir a
        fails /given/etcd check -- --data-dir a --listen-metrics-urls http://127.0.0.1:1; says 'another process listens on 127.0.0.1:1'
        fails /given/etcd check -- --data-dir a --listen-metrics-urls http://192.0.2.1:3; says 'not an address of this machine'
        fails /given/etcd check -- --data-dir a --listen-metrics-urls http://localhost:2380; says 'name the same address'
        rm -r a/member; fails /given/etcd check -- --data-dir a; says 'do not stop it'
        """);

    [Fact]
    public void Rehearse_NamesWhatOurPackageWouldRead_AndWhatWasEditedSinceTheStart() => Run("""
        sed -i '/etcd.conf$/d' /lib/systemd/system/etcd.service; install -d -o etcd /var/lib/etcd; mkdir -p /var/tmp
        ETCD_NAME=$(hostname) ETCD_DATA_DIR=/var/lib/etcd/default setpriv --reuid etcd --regid etcd --clear-groups /usr/bin/etcd 2>log &
        until /given/etcdctl put key value; do kill -0 $!; done
        echo ETCD_MAX_TXN_OPS=7 >/etc/default/etcd; echo ETCD_QUOTA_BACKEND_BYTES=1000000 >$conf
        fails /given/etcd rehearse; says "failed.*ignores $conf.*ETCD_QUOTA_BACKEND_BYTES"; says 'warning.*other values.* max-txn-ops$'
        grep -o 'mv /etc.*' said | sh; /given/etcd rehearse
        """);

    [Fact]
    public void Programs_LookForNoLibraryInTheirOwnFolder() => Run("""
        openssl rand -hex 32 >key; export LD_DEBUG=files
        /given/etcd init --name a --address 127.0.0.1 --dir a --seal-keys --encryption-key file:key 2>said
        /given/etcdctl pki check a 2>>said || true; unset LD_DEBUG
        says 'file=libssl'; test -z "$(grep 'file=/given/lib' said)"
        """);

    internal static void Run(string script, params string[] tools) => ScratchMachine.Run(
        Path.GetDirectoryName(OurProgram.Native("etcd"))!,
        $$"""
        cat >/lib/systemd/system/etcd.service <<'END'
        {{File.ReadAllText(Path.Combine(Golden.Root, "../../packaging/etcd.service"))}}
        END
        conf=/etc/etcd/etcd.conf; mkdir /etc/etcd /etc/systemd/system/etcd.service.d
        init() { /given/etcd init --name a --address 127.0.0.1; }
        drop_in() { printf '[Service]\n%s\n' "$1" >/etc/systemd/system/etcd.service.d/own.conf; }
        fails() { if "$@" >said 2>&1; then cat said; exit 1; fi; }
        says() { grep -- "$1" said || { echo "no $1 in"; cat said; exit 1; }; }
        {{script}}
        """,
        tools);
}
