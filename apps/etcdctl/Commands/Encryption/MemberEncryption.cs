using Etcd.Cli.Text;
using Etcd.Protocol.Encrypting;

namespace Etcdctl.Commands.Encryption;

/// <summary>Printed in small letters.</summary>
internal enum EncryptionState
{
    Unreachable,
    Unsupported,
    Off,
    Failing,
    Rewriting,
    Done,
}

/// <summary>What one member has said. Without status and failure, it does not know the call.</summary>
internal sealed record MemberEncryption(ulong Id, string Name, string Endpoint, EncryptionStatusResponse? Status, string? Failure)
{
    public EncryptionState State => Status switch
    {
        null => Failure is null ? EncryptionState.Unsupported : EncryptionState.Unreachable,
        { Location.Length: 0 } => EncryptionState.Off,
        { Problem.Length: > 0 } => EncryptionState.Failing,
        _ => FilesLeft > 0 ? EncryptionState.Rewriting : EncryptionState.Done,
    };

    public string Summary => $"{Name}: " + State switch
    {
        EncryptionState.Unreachable => $"unreachable: {Failure}",
        EncryptionState.Unsupported => "runs Go's etcd, which cannot encrypt",
        EncryptionState.Off => "off; start it with --encryption-key",
        EncryptionState.Failing => "failing",
        EncryptionState.Rewriting => $"rewriting, {Plural.Of(FilesLeft, "file")} left",
        _ => "done",
    };

    public string Trouble => Status is { Problem.Length: > 0 } status ? $"{status.Problem}; {status.Fix}" : Summary;

    private int FilesLeft => Status!.PlainFiles.Count + Status.OldKeyFiles.Count;
}
