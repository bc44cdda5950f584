using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Encrypting;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api.Encrypting;

/// <summary>encryptionpb.Encryption (docs/formats/api.md#encryption).</summary>
internal sealed class EncryptionService(IMember member, Rights rights, ResponseHeaders headers)
{
    private const string Service = "encryptionpb.Encryption";

    public IEnumerable<Rpc> Routes =>
    [
        new(Service, "Status", StatusAsync)
        {
            Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Status, From = Readiness.HasData, OnLearners = true,
        },
        new(Service, "Rotate", RotateAsync)
        {
            Right = rights.RootAfterCatchingUp, Cost = Costs.Small, Verb = Verbs.RotateEncryptionKey, OnLearners = true,
        },
    ];

    /// <summary>Operators drop a former key on this response, so the key's source is asked first.</summary>
    private async ValueTask<GrpcStatus> StatusAsync(ServerCall call)
    {
        if (member.Encryption is not null)
            await member.Health.RefreshAsync(HealthChecks.RefreshPatience, TimeProvider.System);
        return Respond(call, member.Encryption);
    }

    private async ValueTask<GrpcStatus> RotateAsync(ServerCall call)
    {
        // Not Unavailable, also if Vault is: clients would take that for a member that is down, and try again.
        try
        {
            return Respond(call, await member.RotateEncryptionKeyAsync(call.CancellationToken));
        }
        catch (KeyException failure)
        {
            return new GrpcStatus(StatusCode.FailedPrecondition, $"{failure.Message}; {failure.Fix}");
        }
        catch (IOException failure)
        {
            string fix = DiskErrors.SimpleFixFor(failure, "the disk") ?? "check the disk, and make room";
            return new GrpcStatus(StatusCode.FailedPrecondition, $"cannot begin a log segment: {failure.Message}; {fix}");
        }
    }

    private GrpcStatus Respond(ServerCall call, EncryptionStatus? status)
    {
        EncryptionStatusResponse response = status is null ? new() : new()
        {
            Location = status.Location,
            KeyName = status.Key.Keys[0].KeyName,
            RecoveryKeyName = status.HasRecoveryKey ? status.Key.Keys[1].KeyName : "",
            DataKeyId = status.Key.Id,
            DataKeyCreated = status.Key.Created.ToUnixTimeMilliseconds(),
            PlainFiles = { status.PlainFiles },
            OldKeyFiles = { status.OldKeyFiles },
            ArchiveHasPlainData = status.ArchiveHasPlainData == true,
            ArchiveIsUnread = status.ArchiveHasPlainData is null,
            Problem = status.Problem?.Message ?? "",
            Fix = status.Problem?.Fix ?? "",
        };
        response.Header = headers.Create();
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }
}
