using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Joining;
using Etcd.Server.Boot;
using Etcd.TestKit;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Rotations of the peers' CA alone, and to another type. P-384 stands in for ML-DSA, which needs another OpenSSL.</summary>
public sealed class KeyTypeTests : IDisposable
{
    private const ulong Id = 0xabc;

    private static readonly KeySpec s_other = new("ecdsa", 384);
    private static readonly CaChange s_peers = new() { PeersOnly = true, KeyType = "ecdsa-384" };

    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly ClusterAuthority _first;
    private readonly MemberCertificates _files;
    private readonly CertificateKeeper _keeper;

    public KeyTypeTests()
    {
        _first = ClusterAuthority.Create(_clock);
        AuthorityFolder.Write(_folder.Combine("ca"), _first, ManagedFiles.Real);
        _files = MemberCertificates.InLayout(new ClusterLayout(_folder.Path), "a", ["10.0.0.1"], ["10.0.0.1"]);
        _files.Ensure(new CertificateIssuer(_first, TimeSpan.FromDays(90), _clock), Id);
        _keeper = new(_folder.Combine("ca"), _files, TimeSpan.FromDays(90), _clock, Logger.None);
        _keeper.Check(Id);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void PeersOnly_ListsTheNewKeyAStepBeforeItsUse_AndChangesNoFileOfAClient()
    {
        string[] seenByClients = [.. Directory.GetFiles(_files.OperatorFolder!), _files.Server.CertificateFile, _files.Server.KeyFile];
        string[] before = [.. seenByClients.Select(File.ReadAllText)];
        string oldKey = _keeper.Keys!.Peer;

        Begin(s_peers);
        OwnKeys trusting = _keeper.Keys!;
        Assert.Equal(oldKey, trusting.Peer);
        Assert.Contains(trusting.NextPeer!, trusting.MemberEntry.Value, StringComparison.Ordinal);

        Step();
        Assert.Equal((trusting.NextPeer, null), (_keeper.Keys!.Peer, _keeper.Keys.NextPeer));
        Step();
        ClusterAuthority last = Step();

        Assert.Equal((2, _first.Current.Client, Bridge.None), (last.Current.Generation, last.Current.Client, last.Bridge));
        Assert.Equal(s_other, TypeOf(_files.Peer));
        Assert.Equal(before, seenByClients.Select(File.ReadAllText));
    }

    [Fact]
    public void RoutineRotation_KeepsTheTypeOfEachCa_AndEveryKey()
    {
        Begin(s_peers);
        ClusterAuthority moved = Enumerable.Range(0, 3).Select(_ => Step()).ToArray()[^1];
        OwnKeys keys = _keeper.Keys!;

        CaSet last = Enumerable.Range(0, 4).Select(_ => Step()).ToArray()[^1].Current;

        Assert.Equal((KeySpec.Default, s_other), (CaSet.TypeOf(last.Client), CaSet.TypeOf(last.Peer)));
        Assert.Equal((moved.Current.Generation + 1, false), (last.ClientGeneration, last.HasNewerPeerCa));
        Assert.Equal(keys, _keeper.Keys);
    }

    [Fact]
    public void NewKey_InterruptedAfterItsCertificate_IsPutInPlaceByTheNextCheck()
    {
        Begin(s_peers);
        (string old, string next) = (File.ReadAllText(_files.Peer.KeyFile), File.ReadAllText(_files.NextPeerKeyFile));
        Step();
        File.WriteAllText(_files.Peer.KeyFile, old);
        File.WriteAllText(_files.NextPeerKeyFile, next);

        _keeper.Check();

        Assert.Equal(next, File.ReadAllText(_files.Peer.KeyFile));
        Assert.Equal(s_other, TypeOf(_files.Peer));
    }

    [Fact]
    public void TwoRotationsOfThePeersAtOnce_HaveOneWinner_AndTheOtherCommandIsTold()
    {
        ClusterAuthority one = _first.After(RotationMove.TrustNewCas, _clock, s_peers);
        ClusterAuthority other = _first.After(RotationMove.TrustNewCas, _clock, new() { PeersOnly = true });
        Assert.NotEqual(Positions.Of(one).IsAfter(Positions.Of(other)), Positions.Of(other).IsAfter(Positions.Of(one)));

        new RequestedChange(s_peers, one).CheckIsSame(2, isStolen: false);
        Assert.Throws<PkiException>(() => new RequestedChange(s_peers, other).CheckIsSame(2, isStolen: false));
        Assert.Throws<PkiException>(() => new RequestedChange(new() { KeyType = "ecdsa-384" }, one).CheckIsSame(2, isStolen: false));
        Assert.Throws<PkiException>(() => new RequestedChange(s_peers, one).CheckIsSame(2, isStolen: true));

        _keeper.Change(_ => one);
        _keeper.Change(_ => other);
        Assert.Null(_keeper.Keys!.NextPeer);
    }

    [Fact]
    public void Restore_WithACopyFromBeforeThePeersRotation_IsRejected()
    {
        var choice = new CaChoice(_clock) { CopyFolder = _folder.Combine("ca") };
        ArchivedSetup setup = ArchivedSetup.Parser.ParseFrom(File.ReadAllBytes(Path.Combine(Golden.Root, "archived-setup-v1-peers.bin")));
        setup.CaPin = ByteString.CopyFrom(_first.Current.Client.Pin);
        BootException rejection = Assert.Throws<BootException>(() => choice.Choose(setup));
        Assert.Contains("from before a rotation", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Format_Version4_IsReadAndWrittenAsItWas()
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, "rotation-v4-peers.pem"));
        var authority = ClusterAuthority.Parse(text);
        Assert.Equal((true, 1, 2), (authority.ReplacesPeersOnly, authority.Current.Generation, authority.Next!.Generation));
        Assert.Equal(text, authority.ToText());
        Assert.Throws<PkiException>(() => ClusterAuthority.Parse(text[..^"end\n".Length]));
    }

    [Fact]
    public void Format_Version4WithMlDsa_IsRead_OrTheMachineIsBlamedAndNotTheFile()
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, "rotation-v4-ml-dsa.pem"));
        File.WriteAllText(_folder.Combine("ca/rotation.pem"), text);
        ClusterAuthority Read() => AuthorityFolder.Read(_folder.Combine("ca"), ManagedFiles.Real);
        if (MlDsa.IsSupported)
            Assert.Equal(text, Read().ToText());
        else
            Assert.Contains("ML-DSA", Assert.Throws<PkiException>(Read).Fix, StringComparison.Ordinal);
    }

    private static KeySpec TypeOf(ManagedPair pair)
    {
        using X509Certificate2 certificate = pair.ReadCertificate()!;
        using PrivateKey key = ManagedFiles.Real.ReadKey(pair.KeyFile);
        Assert.True(key.Matches(certificate.PublicKey));
        return KeyTypes.TypeOf(key);
    }

    private void Begin(CaChange change) => _keeper.Change(stored => stored.After(RotationMove.TrustNewCas, _clock, change));

    private ClusterAuthority Step()
    {
        (ClusterAuthority? authority, string? failure) = _keeper.Change(stored => stored.Step(_clock));
        Assert.Null(failure);
        return authority!;
    }
}
