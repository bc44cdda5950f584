using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Enrollment.Archiving;

/// <summary>Describes a managed cluster for its archive (docs/formats/archive.md#the-set-up). One caller at a time.</summary>
internal sealed class SetupSource(CertificateKeeper keeper, Func<ClusterSettings> readSettings)
{
    private const uint Version = 1;

    private AuthView? _auth;
    private ClusterAuthority? _authority;
    private bool _withPrivateKeys;
    private byte[] _payload = [];

    /// <inheritdoc cref="Server.Archiving.DescribeSetup"/>
    public byte[] Describe(AuthView auth, bool withPrivateKeys)
    {
        ClusterAuthority authority = keeper.Authority ?? throw new IOException("this member cannot read its --ca-dir");
        // The keeper reads the CAs anew at each of its checks, so the files of the settings are read as often.
        if (ReferenceEquals(auth, _auth) && ReferenceEquals(authority, _authority) && withPrivateKeys == _withPrivateKeys)
            return _payload;
        ClusterSettings settings = readSettings();
        using X509Certificate2 ca = authority.Current.Client.ReadCertificate();
        byte[] payload = new ArchivedSetup
        {
            Version = Version,
            Settings = { settings.Flags },
            Files = { settings.Files },
            Authority = withPrivateKeys ? authority.ToText() : "",
            CaPin = ByteString.CopyFrom(authority.Current.Client.Pin),
            ClientRoles = { ReplicatedList.ClientsIn(auth).Select(static role => role.Name).Order(StringComparer.Ordinal) },
            List = { ReplicatedList.LinesIn(auth) },
            Users = { auth.Users.Keys.Order(StringComparer.Ordinal) },
            Administrators = { ReplicatedList.AdministratorsIn(auth) },
            PasswordHashes = { auth.Users.ToDictionary(static user => user.Key, static user => user.Value.Password) },
            CaLineage = CaNames.LineageOf(ca),
            PeerCaGeneration = authority.Current.HasNewerPeerCa ? authority.Current.Generation : 0,
        }.ToByteArray();
        (_auth, _authority, _withPrivateKeys) = (auth, authority, withPrivateKeys);
        return payload.AsSpan().SequenceEqual(_payload) ? _payload : _payload = payload;
    }
}
