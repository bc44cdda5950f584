namespace Setup.Sealing;

/// <summary><c>etcd secret</c>, and the credentials through a reboot, with the machine of <see cref="TpmTests"/>.</summary>
public sealed class SecretTests
{
    [Fact]
    public void Credential_OpensAfterAnUpdateOfSecureBoot_AndAnEarlierOneIsNamedAndRebound() => Run("""
        start_tpm; measure old; bound; measure update; holds key
        systemd-creds encrypt --with-key=host+tpm2 --tpm2-pcrs=7 --name=encryption-key key $cred; chmod 644 $cred
        etcd check >said; says 'warning.*bound to PCR 7.*etcd secret rebind'
        start_member; doctor_says 'would not start after an update of Secure Boot'
        etcd secret rebind; etcd check >said; says 'Found no problem'; doctor_says ^healthy
        measure update; holds key; etcd secret rebind >said; says 'Nothing needs'
        """);

    [Fact]
    public void Key_IsAddedThenPutFirstThenLeftAlone_AndNoStepLosesOne() => Run("""
        start_tpm; bound; start_member; openssl rand 32 >raw; od -An -v -tx1 raw | tr -d ' \n' >new; echo >>new; cp $cred before
        fails etcd secret set encryption-key raw --only; says 'wrong encryption key'; says 'Nothing was changed'; cmp $cred before
        echo short >typo; fails etcd secret set encryption-key typo; says 'neither hex nor base64'; cmp $cred before
        fails etcd secret set encryption_key new; says 'write encryption-key'
        etcd secret add encryption-key - <raw; holds key new; doctor_says 'has a new secret'
        fails etcd secret set encryption-key new --restart; says 'not restarted.*0 of 1 voters'; holds new key
        test -z "$(find /etc/etcd -name '*.old-*')"
        stop_member; start_member; etcd secret set encryption-key new --only; holds new
        cred=$(echo $cred.old-*) holds new key
        stop_member; start_member
        """);

    [Fact]
    public void Key_ThatTheArchiveNeeds_IsDroppedOnlyOnRequest() => Run("""
        start_tpm; install -d -o etcd /srv/archive; bound --archive-url file:///srv/archive; start_member; openssl rand -hex 32 >new
        until /given/etcdctl archive status; do sleep 0.2; done
        etcd secret set encryption-key new; stop_member; start_member
        fails etcd secret set encryption-key new --only; says 'archive still needs another key'; says --lose-backups; holds new key
        etcd secret set encryption-key new --only --lose-backups; holds new
        """);

    [Fact]
    public void ClearedTpm_IsFoundByCheck_AndFixedFromTheRunningMemberOrFromACopy() => Run("""
        start_tpm; bound; start_member; clear_tpm
        fails etcd check; says 'cannot decrypt.*'; says 'etcd secret rebind'; doctor_says 'systemd cannot set up its unit'
        etcd secret rebind; holds key; doctor_says ^healthy
        stop_member; clear_tpm; fails etcd secret rebind; says 'etcd secret set encryption-key -$'
        openssl rand -hex 32 >other; fails etcd secret set encryption-key other; says 'wrong encryption key'
        etcd secret set encryption-key - <key; holds key; start_member
        """);

    [Fact]
    public void PlainSecrets_MoveIntoCredentials_AndLeaveTheSettings() => Run("""
        start_tpm; install -o etcd -m 400 key /etc/plain.key; openssl rand -hex 32 >new
        etcd init --name a --address 127.0.0.1 --encryption-key file:/etc/plain.key; echo VAULT_TOKEN=earlier >>$conf; start_member
        echo later >token; etcd secret set encryption-key new VAULT_TOKEN token >said
        says 'Revoke the earlier'; says 'delete /etc/plain.key'
        fails grep earlier $conf; grep -x 'VAULT_TOKEN="%d/VAULT_TOKEN"' $conf; holds new key
        stop_member; rm /etc/plain.key; start_member
        fails etcd secret set AWS_REGION token; says 'not a secret'
        fails etcd secret set ../name token; says 'not the name'
        fails etcd secret set VAULT_TOKEN the-token-itself; test $(grep -c the-token-itself said) = 0
        """);

    [Fact]
    public void PastedSecret_IsNotShown() => Run("""
        install -o etcd -m 400 key /etc/plain.key; etcd init --name a --address 127.0.0.1 --encryption-key file:/etc/plain.key
        openssl rand -hex 32 >new; : >said; mkdir /dev/pts; mount -t devpts -o newinstance pts /dev/pts; ln -s pts/ptmx /dev/ptmx
        { until grep -q Paste said; do sleep 0.1; done; cat new key; printf '\004'; until grep -q member said; do sleep 0.1; done; } |
          script -qefc '/given/etcd secret set encryption-key - --tpm=false' /dev/null >>said
        says 'The member starts with it'; holds new key; test "$(grep -cf new said)" = 0
        """);

    [Fact]
    public void Key_OfAConfigFile_IsChangedThere_WithoutATpm() => Run("""
        install -o etcd -m 400 key /etc/plain.key; install -d -o etcd /var/lib/etcd; echo ETCD_CONFIG_FILE=/etc/etcd/own.yaml >$conf
        printf 'data-dir: /var/lib/etcd/a\nencryption-key: file:/etc/plain.key\n' >/etc/etcd/own.yaml; chgrp etcd /etc/etcd/own.yaml
        fails etcd secret set encryption-key key; says 'add --tpm=false'
        etcd secret set encryption-key key --tpm=false; holds key; grep '^encryption-key.*%d/encryption-key' /etc/etcd/own.yaml; etcd check
        """);

    [Fact]
    public void ChangedSettings_AreJudgedByTheMember_AndChangedCredentialsOnlyByCheck() => Run("""
        start_tpm; bound; start_member; doctor_says ^healthy
        echo ETCD_LIMITS_FILE=/missing >>$conf; doctor_says 'could not start again.*/missing'; fails etcd check; says /missing
        sed -i 's/^ETCD_LIMITS_FILE.*/ETCD_MAX_TXN_OPS=7/' $conf; doctor_says ^healthy
        drop_in LimitNOFILE=5000; doctor_says 'only root can try it'; etcd check; doctor_says ^healthy
        openssl rand -hex 32 | systemd-creds encrypt --with-key=host --name=encryption-key - $cred; chmod 644 $cred
        fails etcd check; says 'wrong encryption key'; doctor_says 'only root can try it'
        etcd secret set encryption-key key --only; doctor_says ^healthy
        echo damaged >/etc/etcd/ca/ca-key.pem; fails etcd check; doctor_says 'cannot renew'
        test -z "$(grep 'could not start' said)"
        """);

    [Fact]
    public void StoppedMember_WithoutItsDropInOrItsData_FailsTheCheckWithAFix() => Run("""
        start_tpm; bound; start_member; stop_member; rm /etc/systemd/system/etcd.service.d/key.conf
        drop_in LoadCredential=other:/etc/passwd; fails etcd check; says 'etcd secret set encryption-key -'
        etcd secret set encryption-key - -w json <key >said; etcd check
        test "$(cat said)" = '{"changed":true,"restarted":false,"ready":true,"problems":[],"warnings":[],"outcome":"done"}'
        chown etcd /var/lib/etcd; echo ETCD_DATA_DIR=/var/lib/etcd/typo >>$conf; fails etcd check; says 'this member has run'
        """);

    [Fact]
    public void MissingTpmLibraries_AreNamed_AtTheSetUpAndWhileTheMemberRuns() => Run("""
        start_tpm; mkdir aside; library=$(echo /usr/lib/*/libtss2-rc.so.0)
        mv $library aside; fails bound; says 'libtss2-rc.so.0.*install tpm2-tools'
        mv aside/* $library; bound; start_member; rm $library
        doctor_says 'libtss2-rc.so.0.*has been removed'; fails etcd check; says 'install tpm2-tools'
        """);

    [Fact]
    public void ProgramsInTheWorkingDirectory_AreNotRun() => Run("""
        start_tpm; mkdir shared; cp key shared; cd shared
        for name in systemd-creds systemctl getent; do printf '#!/bin/sh\necho $0 >>/run/ran\n' >$name; chmod +x $name; done
        PATH=.::$PATH bound; PATH=.::$PATH /given/etcd check; test ! -e /run/ran
        """);

    private static void Run(string script) => TpmTests.Run($$"""
        etcd() { /given/etcd "$@"; }
        measure() { tpm2 pcrextend -T $SYSTEMD_TPM2_DEVICE "7:sha256=$(echo $1 | sha256sum | cut -c 1-64)"; }
        clear_tpm() { tpm2 clear -T $SYSTEMD_TPM2_DEVICE; }
        holds() { test "$(systemd-creds decrypt --name=encryption-key $cred -)" = "$(cat "$@")"; }
        stop_member() { kill $member; wait $member || true; rm -r $own; }
        doctor_says() {
          for _ in $(seq 100); do /given/etcdctl doctor >said 2>&1 || true; grep -- "$1" said && return; sleep 0.3; done; says "$1"
        }
        ln -sf /given/etcd /usr/bin/etcd; mkdir -p /etc/systemd/system/multi-user.target.wants
        ln -sf /lib/systemd/system/etcd.service /etc/systemd/system/multi-user.target.wants/
        {{script}}
        """);
}
