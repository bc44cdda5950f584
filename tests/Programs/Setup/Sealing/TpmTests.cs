using Etcd.TestKit;

namespace Setup.Sealing;

/// <summary><c>--tpm</c>, with swtpm and systemd's own tool. The scripts load the unit's credentials as systemd would.</summary>
public sealed class TpmTests
{
    [Fact]
    public void Init_LeavesNothingForAThief_AndDoctorFindsWhatIsAdded() => Run("""
        fails bound; says 'cannot bind the key'; test ! -e /etc/etcd/ssl
        start_tpm; bound; fails grep -re 'PRIVATE KEY' -e $(cat key) /etc/etcd
        mv key copy; bound --if-needed >said; says Unchanged
        start_member; thief_gets_nothing
        /given/etcdctl snapshot save backup.db; openssl rand -hex 32 >other; cp $cred right
        systemd-creds encrypt --with-key=host --name=encryption-key other $cred
        fails /given/etcdutl snapshot status backup.db --encryption-key file:%d/encryption-key; says 'file:%d/encryption-key does not'
        cp right $cred
        /given/etcdctl member invite b >said; says '--tpm --encryption-key file:/run/encryption.key$'
        /given/etcdctl pki check /etc/etcd >said || true; says 'only its member opens'; test -z "$(grep 'without its key' said)"
        found() { cat >/etc/etcd/other; thief "$1.*/etc/etcd/other"; rm /etc/etcd/other; }
        plain=/etc/etcd/client/client-key.pem
        cat /etc/etcd/ca/ca-key.pem $plain | found 'use other keys'
        (seq 50000; cat $plain) | found 'use other keys'
        openssl pkcs8 -topk8 -in $plain -passout pass: | found 'use other keys'
        openssl pkey -in $plain -outform der | found 'cannot judge'
        echo "# was $(cat copy)" | found 'decrypt the data'
        echo 'a: b # old: aws_secret_access_key = abc' | found 'the backups'
        touch /etc/etcd/empty.key; echo '# Never set VAULT_TOKEN= here.' >>$conf; thief_gets_nothing
        echo '# VAULT_TOKEN="old"' >>$conf; thief "VAULT_TOKEN in $conf"
        chmod 600 $conf; thief "cannot judge $conf"
        cp copy /etc/etcd/left.key; thief 'could use other keys (/etc/etcd/left.key)'
        systemd-creds encrypt --with-key=host --name=encryption-key copy $cred; chmod 644 $cred
        thief "could decrypt the data .*($cred)"
        rm $cred; until /given/etcdctl doctor | grep "$cred, a credential of its unit, is missing"; do sleep 0.5; done
        """);

    [Fact]
    public void Init_ThatIsRejectedOrRepeated_LeavesTheCredentialAlone() => Run("""
        start_tpm; mkdir -p /srv/data/member; echo data >/srv/data/member/file; echo earlier >$cred
        fails bound --data-dir /srv/data; grep -qx earlier $cred
        bound --ca-request ca.csr; cp $cred first; bound --ca-request ca.csr
        cmp $cred first; test "$(cat $cred.old-*)" = earlier
        """);

    [Fact]
    public void Init_WithAnotherLoginInTheShell_DoesNotAdviseToWriteItsSecret() => Run("""
        start_tpm; export AWS_ENDPOINT_URL=http://127.0.0.1:9 AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b
        bound --archive-url s3://backups/a --ca-request ca.csr
        AWS_SESSION_TOKEN=c bound --archive-url s3://backups/a --ca-request ca.csr 2>said
        says 'AWS_SESSION_TOKEN differs.*to change it, bind it'
        """);

    [Fact]
    public void Init_BindsVaultsTokenAndTheBucketsSecret_ForTheMemberAndForRoot() => Run("""
        start_tpm; secret=$(openssl rand -hex 16); mkdir -p /srv/minio/backups
        export AWS_EC2_METADATA_DISABLED=true
        (export HOME=/srv VAULT_ADDR=http://127.0.0.1:8200 VAULT_TOKEN=$secret AWS_ENDPOINT_URL=http://127.0.0.1:9000
          export AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY=$secret MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD=$secret
          MINIO_UPDATE=off MINIO_BROWSER=off minio server --address 127.0.0.1:9000 /srv/minio >minio.log 2>&1 &
          vault server -dev -dev-root-token-id=$secret >vault.log 2>&1 &
          until vault secrets enable transit; do sleep 0.2; done; vault write -f transit/keys/etcd
          /given/etcd init --name a --address 127.0.0.1 --seal-keys --tpm --encryption-key vault:transit/etcd --archive-url s3://backups/a)
        fails grep -r $secret /etc/etcd /etc/systemd
        start_member; thief_gets_nothing
        until /given/etcdctl archive status | grep 'status *healthy'; do sleep 0.2; done
        /given/etcdutl archive verify s3://backups/a
        /given/etcdctl member invite b >said; says '--tpm$'
        echo typo | systemd-creds encrypt --with-key=host --name=bucket - /srv/bucket.cred
        echo LoadCredentialEncrypted=bucket:/srv/bucket.cred >>/etc/systemd/system/etcd.service.d/AWS_SECRET_ACCESS_KEY.conf
        sed -i s,%d/AWS_SECRET_ACCESS_KEY,%d/bucket, $conf
        fails /given/etcdutl archive list s3://backups/a; says 'restart each member.*etcd secret set bucket -'
        fails sh -c 'echo other | /given/etcd secret set bucket -'; says 'Nothing was changed'
        fails sh -c 'echo other | /given/etcd secret set VAULT_TOKEN -'; says 'denies the use'
        echo $secret | /given/etcd secret set bucket -; /given/etcdutl archive list s3://backups/a
        for uses in 4 5 6 500; do
          VAULT_ADDR=http://127.0.0.1:8200 VAULT_TOKEN=$secret vault token create -use-limit=$uses -field=token >limited
          fails /given/etcd secret set VAULT_TOKEN limited; says 'Nothing was changed'
        done
        install -o etcd -m 400 key /etc/spare.key; sed -i 's#vault:transit/etcd#file:/etc/spare.key,&#' $conf
        kill $member; wait $member || true; start_member
        fails sh -c 'echo other | /given/etcd secret set VAULT_TOKEN -'; says 'does not work with the new secret'
        sed -i 's#file:/etc/spare.key#file:/etc/gone.key,&#' $conf
        /given/etcd check >said; says 'warning.*cannot use the key source file:/etc/gone.key'
        echo broken >/srv/bucket.cred
        fails /given/etcdutl archive verify s3://backups/a; says 'cannot decrypt /srv/bucket.cred'
        """,
        RealTool.RequireFromConda("minio", "minio-server"), RealTool.RequireFromConda("vault", "vault"));

    internal static void Run(string script, params string[] tools) => ServiceTests.Run($$"""
        openssl rand -hex 16 >/etc/machine-id; openssl rand -hex 32 >key; mkdir tpm
        # As the kernel's resource manager does, this closes the sessions that the last program has left open.
        printf '#!/bin/sh\ntpm2 flushcontext -l -T $SYSTEMD_TPM2_DEVICE; exec /bin/systemd-creds "$@"' >wrapper
        install wrapper /usr/sbin/systemd-creds
        export SYSTEMD_TPM2_DEVICE=swtpm:host=127.0.0.1 SYSTEMD_CREDENTIAL_SECRET=/etc/host.secret
        own=/run/credentials/etcd.service; cred=/etc/etcd/encryption-key.cred
        bound() { /given/etcd init --name a --address 127.0.0.1 --seal-keys --tpm --encryption-key file:key "$@"; }
        thief() { /given/etcdctl doctor --security >said || true; says "$1"; }
        thief_gets_nothing() { thief 'no usable key, PIN\|cannot judge the swap space$'; }
        start_tpm() {
          {{RealTool.Require("swtpm", "swtpm")}} socket --tpm2 --tpmstate dir=/run/tpm --flags not-need-init,startup-clear --daemon \
            --server type=tcp,port=2321,bindaddr=127.0.0.1 --ctrl type=tcp,port=2322,bindaddr=127.0.0.1
        }
        start_member() {
          mkdir -p $own; : >log
          for each in $(sed -n s/^LoadCredentialEncrypted=//p /etc/systemd/system/etcd.service.d/*); do
            systemd-creds decrypt --name=${each%:*} ${each#*:} $own/${each%:*}
          done
          chown -R etcd $own; (set -a; . $conf; export CREDENTIALS_DIRECTORY=$own HOME=/var/lib/etcd
            exec setpriv --reuid etcd --regid etcd --clear-groups /given/etcd 2>log) & member=$!
          until grep -q 'ready to serve' log; do kill -0 $member; sleep 0.1; done
          . /etc/etcd/etcdctl.env; /given/etcdctl encryption status --wait
        }
        {{script}}
        """,
        tools);
}
