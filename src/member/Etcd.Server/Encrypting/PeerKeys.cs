using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Encrypting;

/// <summary>What another member encrypts with.</summary>
/// <param name="Envelope">Null if it does not encrypt.</param>
internal sealed record PeerKey(StoredMember Member, Envelope? Envelope)
{
    public string Title => Member.Name.Length > 0 ? Member.Name : $"{Member.Id:x}";
}

/// <param name="Failure">Null if that member does not encrypt.</param>
internal sealed record KeyMismatch(PeerKey Peer, KeyException? Failure);

/// <summary>Finds out whether this member's keys open what the others write. Otherwise it could take no snapshot from them, and each
/// backup would open with the key of only one member.</summary>
/// <remarks>It tries their wrapped data keys, because names prove nothing: two Vaults may have keys of the same name.</remarks>
internal sealed class PeerKeys(Keyring keys, PeerQuestions questions)
{
    private volatile PeerKey[] _heard = [];
    private volatile KeyMismatch[] _mismatches = [];

    /// <summary>As of the last <see cref="Judge"/>, without the members that have reported another key since. Any thread.</summary>
    public IEnumerable<KeyMismatch> Mismatches => _mismatches.Where(mismatch =>
        _heard.Any(peer => peer.Member.Id == mismatch.Peer.Member.Id && peer.Envelope?.Id == mismatch.Peer.Envelope?.Id));

    /// <summary>The members that encrypt, and whose recovery key is not this member's. Any thread.</summary>
    public IEnumerable<string> WithOtherRecoveryKey => _heard
        .Where(peer => peer.Envelope is { } theirs && RecoveryKeyOf(theirs) != RecoveryKeyOf(keys.Current!.Envelope))
        .Select(static peer => peer.Title);

    /// <summary>Whether any member has said what it encrypts with, or that it does not.</summary>
    public bool HasHeard => _heard.Length > 0;

    /// <summary>How many members have said that they encrypt.</summary>
    public int Encrypting => _heard.Count(static peer => peer.Envelope is not null);

    /// <summary>A member that does not respond keeps what it said last. Go's members and older ones never say.</summary>
    /// <returns>True if there is something new to judge.</returns>
    public async Task<bool> AskAsync(IEnumerable<StoredMember> others, CancellationToken cancellationToken)
    {
        PeerKey[] before = _heard;
        PeerKey?[] heard = await Task.WhenAll(others.Select(async member =>
            await AskOneAsync(member, cancellationToken) ?? before.FirstOrDefault(peer => peer.Member.Id == member.Id)));
        _heard = [.. heard.OfType<PeerKey>()];
        return !Summary(before).SequenceEqual(Summary(_heard));

        static IEnumerable<(ulong, string?)> Summary(PeerKey[] peers) => peers.Select(static peer => (peer.Member.Id, peer.Envelope?.Id));
    }

    /// <summary>May wait for Vault.</summary>
    /// <exception cref="KeyException">A source does not respond, so nothing is known.</exception>
    public void Judge(CancellationToken cancellationToken) =>
        _mismatches = [.. _heard.Select(peer => TryOpen(peer, cancellationToken)).OfType<KeyMismatch>()];

    // Unlike that of the operator's key, its name is a hash of the key.
    private static string? RecoveryKeyOf(Envelope envelope) => envelope.Keys is [_, var recovery, ..] ? recovery.KeyName : null;

    private KeyMismatch? TryOpen(PeerKey peer, CancellationToken cancellationToken)
    {
        if (peer.Envelope is null)
            return new KeyMismatch(peer, Failure: null);
        try
        {
            keys.Check(peer.Envelope, $"the data of member {peer.Title}", cancellationToken);
            return null;
        }
        catch (KeyException failure) when (failure.Error != KeyError.Unavailable)
        {
            return new KeyMismatch(peer, failure);
        }
    }

    private async Task<PeerKey?> AskOneAsync(StoredMember member, CancellationToken cancellationToken)
    {
        byte[]? header = await questions.AskAsync(
            "the wrapped data key", member.Id, member.PeerUrls, PeerQuestions.QuickLimit,
            static (calls, url, token) => calls.WrappedKeyAsync(url, token), cancellationToken);
        try
        {
            return header is null ? null : new PeerKey(member, header.Length == 0 ? null : Envelope.Parse(header, $"member {member.Id:x}"));
        }
        catch (Exception unreadable) when (unreadable is CorruptException or KeyException)
        {
            return null;
        }
    }
}
