using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.Server.Capabilities;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Server.Encrypting;

/// <summary>Opens the data keys of a starting member, and decides which one it writes with.</summary>
internal sealed class KeysAtStart(IFileSystem files, MemberOptions options, IPeerCalls calls, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_newcomerPatience = TimeSpan.FromSeconds(10);

    private readonly Keyring _keys = options.Keys;

    /// <summary>Opens the stored keys, before any file is changed.</summary>
    /// <exception cref="KeyException">The files are encrypted, and the keys do not open them.</exception>
    public void Unlock(CancellationToken cancellationToken)
    {
        if (StoredKeys.Open(files, options, readsDatabase: true, cancellationToken) is { } key)
            _keys.Use(key);
    }

    /// <summary>Makes a data key if there is none yet, or if the operator's keys have changed.</summary>
    /// <param name="others">The other members, as far as they are known.</param>
    /// <exception cref="BootException">This would switch encryption on, and another member cannot read encrypted snapshots, or
    /// the others have another key.</exception>
    public async Task ChooseAsync(IEnumerable<StoredMember> others, CancellationToken cancellationToken)
    {
        if (_keys.IsEmpty)
            return;
        if (_keys.Current is null)
        {
            await RejectIfAnyCannotDecryptAsync([.. others], cancellationToken);
            await RejectIfTheKeyIsAnotherAsync(others, cancellationToken);
        }
        _keys.Use(_keys.KeepOrCreate(_keys.Current, clock.GetUtcNow(), cancellationToken));
    }

    /// <summary>For a member without data. One that has data may lack the key while encryption is being switched on.</summary>
    /// <exception cref="BootException">It has no key, and another member encrypts.</exception>
    public async Task RejectPlainNewcomerAsync(IEnumerable<StoredMember> others, CancellationToken cancellationToken)
    {
        if (!_keys.IsEmpty)
            return;
        var peers = new PeerKeys(_keys, new PeerQuestions(calls, clock, log));
        long began = clock.GetTimestamp(), asked;
        // Go's members reject the question at once. Members that are only slow are asked again.
        do
        {
            asked = clock.GetTimestamp();
            await peers.AskAsync(others, cancellationToken);
        }
        while (!peers.HasHeard && clock.GetElapsedTime(asked) > PeerQuestions.QuickLimit / 2
            && clock.GetElapsedTime(began) < s_newcomerPatience);
        if (peers.Encrypting > 0)
        {
            throw new BootException(
                "the cluster encrypts its data, and this new member would store it in plain text",
                "give it the same --encryption-key as the other members, and start again");
        }
    }

    // One member with a wrong key must not keep out those with the right one.
    private async Task RejectIfTheKeyIsAnotherAsync(IEnumerable<StoredMember> others, CancellationToken cancellationToken)
    {
        var peers = new PeerKeys(_keys, new PeerQuestions(calls, clock, log));
        await peers.AskAsync(others, cancellationToken);
        peers.Judge(cancellationToken);
        KeyException[] failures = [.. peers.Mismatches.Select(static mismatch => mismatch.Failure).OfType<KeyException>()];
        if (failures.Length > 0 && failures.Length == peers.Encrypting)
            throw new BootException(failures[0].Message, "all members need the same key: copy theirs to this machine, and start again");
    }

    // A member that does not respond is skipped, or a cluster that was stopped as a whole could never switch.
    private async Task RejectIfAnyCannotDecryptAsync(StoredMember[] others, CancellationToken cancellationToken)
    {
        var questions = new PeerQuestions(calls, clock, log);
        PeerVersions?[] programs = await Task.WhenAll(others.Select(member => questions.VersionsAsync(member, cancellationToken)));
        int unfit = Array.FindIndex(programs, static program => program is not null && !Feature.Encryption.IsSupportedBy(program));
        if (unfit < 0)
            return;
        (StoredMember member, PeerVersions program) = (others[unfit], programs[unfit]!);
        throw new BootException(
            $"--encryption-key cannot be used in this cluster: member {member.Id:x} at {string.Join(',', member.PeerUrls)} runs "
            + $"Go's etcd {program.Server}, which cannot read an encrypted snapshot",
            "start this member without --encryption-key, run this program on every member, and then set the flag");
    }
}
